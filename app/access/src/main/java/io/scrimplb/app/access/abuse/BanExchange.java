package io.scrimplb.app.access.abuse;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.PauseDetector;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the bans that this load balancer has missed (anti-entropy). Load balancers compare the digests of their shards, and each fetches
 * the pages that differ. It asks for a page only when it has the one before, so a long list fills no queue. Runs on one
 * worker, except where it says otherwise.
 */
final class BanExchange {
    /** Between two comparisons, which repair a loss. */
    static final Duration COMPARE = Duration.ofSeconds(5);

    /** Between two looks whether this process was paused. */
    private static final Duration PAUSE_CHECK = Duration.ofSeconds(1);

    /** Comparisons in a row that are left out while the table changes. Changes on their way would look like losses. */
    private static final int MAX_SKIPPED = 5;

    /** Between two looks at what has not been answered. */
    private static final Duration RETRY = Duration.ofMillis(250);

    /** Looks without an answer after which a question is repeated. */
    private static final int REPEAT_AFTER = 2;

    /** The same after which it is given up until the next comparison. A load balancer that catches up then serves what it has. */
    private static final int GIVE_UP_AFTER = 12;

    /** Entries of a page. All shards together then have 360 kB on their way from one load balancer. */
    private static final int PAGE = 400;

    /** In place of a shard, it stands for the question for all digests. */
    private static final int DIGESTS = -1;

    /**
     * @param after the last entry of the page before; none for the first page
     * @param digest of this page at the load balancer that asks
     */
    private record Question(int shard, List<Ban> after, long digest) {}

    /**
     * @param bans none if both load balancers have the same ones
     * @param last the last entry of the page; none on the last page
     */
    private record Page(Question question, List<Ban> bans, List<Ban> last) {}

    private static final Question ALL_DIGESTS = new Question(DIGESTS, List.of(), 0);

    private record Source(String id, int shard) {}

    private record Open(Question question, int looks) {}

    private final Peers peers;
    private final Worker worker;
    private final LongSupplier millis;
    private final Supplier<BanTable> table;
    private final Consumer<List<Ban>> merge;
    private final Topic<List<Long>> digests;
    private final Topic<Question> questions;
    private final Topic<Page> pages;
    private final Map<Source, Open> open = new HashMap<>();
    private Worker.Scheduled comparison = Worker.Scheduled.NONE;
    private Worker.Scheduled pauseCheck = Worker.Scheduled.NONE;
    private boolean looking;
    private List<Long> lastDigests = List.of();
    private int skipped;

    /** Views whose load balancers have not been asked yet, and for which clients wait. Any thread. */
    private final AtomicInteger awaitedViews = new AtomicInteger();

    private volatile boolean awaitsAnswers;

    /** A paused load balancer misses bans, although its view may stay the same. Null while it is alone. */
    private volatile @Nullable PauseDetector pauses;

    BanExchange(
            Peers peers, Worker worker, LongSupplier nanoTime, Supplier<BanTable> table, Consumer<List<Ban>> merge) {
        this.peers = peers;
        this.worker = worker;
        this.millis = () -> TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
        this.table = table;
        this.merge = merge;
        this.digests = peers.topic(
                "bans-digests",
                new Codec<>(
                        all -> all.stream().map(String::valueOf).collect(Collectors.joining(" ")),
                        text -> Stream.of(text.split(" ", BanTable.SHARDS))
                                .map(Long::valueOf)
                                .toList()));
        this.questions = peers.topic("bans-question", new Codec<>(BanExchange::encode, BanExchange::decode));
        this.pages = peers.topic(
                "bans-page",
                new Codec<>(
                        page -> String.join(
                                "\n",
                                encode(page.question()),
                                Ban.encode(Ban.pack(page.bans())),
                                Ban.encode(Ban.pack(page.last()))),
                        text -> {
                            String[] lines = text.split("\n", 3);
                            return new Page(decode(lines[0]), Ban.decode(lines[1]), Ban.decode(lines[2]));
                        }));
    }

    private static String encode(Question question) {
        return question.shard() + " " + Ban.encode(Ban.pack(question.after())) + " " + question.digest();
    }

    private static Question decode(String text) {
        String[] parts = text.split(" ", 3);
        int shard = Integer.parseInt(parts[0]);
        return new Question(
                shard == DIGESTS ? shard : Objects.checkIndex(shard, BanTable.SHARDS),
                Ban.decode(parts[1]),
                Long.parseLong(parts[2]));
    }

    /** Any thread. */
    void open(FeatureContext context) {
        digests.subscribe(worker, this::compare);
        questions.subscribe(worker, this::answer);
        pages.subscribe(worker, this::received);
        AtomicBoolean viewed = new AtomicBoolean();
        peers.watch(Runnable::run, view -> {
            boolean first = !viewed.getAndSet(true);
            if (!view.joined().isEmpty() || !view.left().isEmpty()) {
                // One that is ready stays so. One that catches up with anything else has missed bans too.
                int awaited = !view.joined().isEmpty() && (first || !context.isCaughtUp()) ? 1 : 0;
                awaitedViews.addAndGet(awaited);
                worker.execute(() -> {
                    awaitsAnswers |= awaited > 0;
                    awaitedViews.addAndGet(-awaited);
                    viewChanged(view);
                });
            }
        });
        context.addCatchUpCheck(() -> isStale() || awaitedViews.get() > 0 || awaitsAnswers
                ? List.of("the other load balancers have not said yet who is banned")
                : List.of());
    }

    private void viewChanged(PeerView view) {
        open.keySet().removeIf(source -> !view.otherIds().contains(source.id()));
        for (Member other : view.joined()) {
            ask(other.id(), ALL_DIGESTS);
            // It may not know that it was away.
            digests.send(other.id(), ownDigests());
        }
        if (view.others().isEmpty()) {
            comparison.cancel();
            pauseCheck.cancel();
            pauses = null;
        } else if (pauses == null) {
            pauses = new PauseDetector(millis);
            comparison = worker.every(COMPARE, this::offer);
            pauseCheck = worker.every(PAUSE_CHECK, this::askAfterPause);
        }
        settle();
    }

    /** Any thread. */
    private boolean isStale() {
        PauseDetector detector = pauses;
        return detector != null && detector.isStale();
    }

    private void askAfterPause() {
        if (isStale()) {
            peers.otherIds().forEach(id -> ask(id, ALL_DIGESTS));
            settle();
        }
    }

    /** Nobody can fetch anything from an empty table. */
    private void offer() {
        List<Long> own = ownDigests();
        if (table.get().size() > 0 && (own.equals(lastDigests) || ++skipped > MAX_SKIPPED)) {
            skipped = 0;
            digests.broadcast(own);
        }
        lastDigests = own;
    }

    private List<Long> ownDigests() {
        BanTable now = table.get();
        return IntStream.range(0, BanTable.SHARDS)
                .mapToObj(index -> now.shard(index).digest())
                .toList();
    }

    private void compare(Member from, List<Long> theirs) {
        PauseDetector detector = pauses;
        if (detector != null && detector.isStale()) {
            // From now on, clients wait for the digests of all others, and for the pages that differ.
            peers.otherIds().forEach(id -> ask(id, ALL_DIGESTS));
            awaitsAnswers = true;
            detector.caughtUpTo(millis.getAsLong());
        }
        List<Long> own = ownDigests();
        for (int shard = 0; shard < theirs.size(); shard++) {
            long digest = theirs.get(shard);
            if (digest != own.get(shard)
                    && digest != BanShard.EMPTY.digest()
                    && !open.containsKey(new Source(from.id(), shard))) {
                ask(from.id(), question(shard, List.of()));
            }
        }
        open.remove(new Source(from.id(), DIGESTS));
        settle();
    }

    private Question question(int index, List<Ban> after) {
        BanShard shard = table.get().shard(index);
        return new Question(index, after, shard.digest(first(shard, after), PAGE));
    }

    private static int first(BanShard shard, List<Ban> after) {
        return shard.indexAfter(after.stream().findFirst().map(Ban::network));
    }

    private void ask(String id, Question question) {
        open.put(new Source(id, question.shard()), new Open(question, 0));
        questions.send(id, question);
    }

    private void answer(Member from, Question question) {
        if (question.shard() == DIGESTS) {
            digests.send(from.id(), ownDigests());
            return;
        }
        BanShard shard = table.get().shard(question.shard());
        int first = first(shard, question.after());
        int end = Math.min(shard.size(), first + PAGE);
        List<Ban> bans = shard.digest(first, PAGE) == question.digest()
                ? List.of()
                : IntStream.range(first, end).mapToObj(shard::get).toList();
        pages.send(from.id(), new Page(question, bans, end < shard.size() ? List.of(shard.get(end - 1)) : List.of()));
    }

    private void received(Member from, Page page) {
        Source source = new Source(from.id(), page.question().shard());
        Open asked = open.get(source);
        if (asked == null || !asked.question().equals(page.question())) {
            // The answer to a question that was repeated.
            return;
        }
        merge.accept(page.bans());
        open.remove(source);
        if (!page.last().isEmpty()) {
            ask(from.id(), question(source.shard(), page.last()));
        }
        settle();
    }

    private void settle() {
        if (open.isEmpty()) {
            awaitsAnswers = false;
        } else if (!looking) {
            looking = true;
            worker.after(RETRY, this::repeat);
        }
    }

    private void repeat() {
        looking = false;
        open.replaceAll((source, asked) -> new Open(asked.question(), asked.looks() + 1));
        open.values().removeIf(asked -> asked.looks() >= GIVE_UP_AFTER);
        open.forEach((source, asked) -> {
            if (asked.looks() % REPEAT_AFTER == 0) {
                questions.send(source.id(), asked.question());
            }
        });
        settle();
    }
}
