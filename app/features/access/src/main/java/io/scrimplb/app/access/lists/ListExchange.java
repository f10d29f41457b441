package io.scrimplb.app.access.lists;

import io.scrimplb.app.access.lists.ListVersion.Networks;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The messages with which load balancers copy address lists from each other. A load balancer that lacks a file asks all
 * others for an {@link Offer}, and downloads the networks page by page, so that a large list is never in memory as text.
 * Thread-safe.
 *
 * <p>Answers come only from the lists that are loaded, so a request never opens a file. {@link Peers} carries no message
 * to or from a backend.
 */
public final class ListExchange {
    private static final Duration OFFER_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_PAGE_CHARS = Networks.PAGE_NETWORKS * 50;

    private static final Question<String, Offer> OFFER =
            new Question<>("list-offer", Codec.TEXT, Codec.of(Offer.class));

    /** The answer is empty if the set is no longer loaded. */
    private static final Question<PageRequest, String> PAGE = new Question<>(
                    "list-page", Codec.of(PageRequest.class), Codec.TEXT)
            .withMaxChars(MAX_PAGE_CHARS)
            .withResendInterval(Duration.ofSeconds(2));

    /** What a load balancer knows about a list's file. */
    enum State {
        /** No filter names it there, or the load balancer has not answered. */
        UNKNOWN,
        /** It is being read for the first time. */
        LOADING,
        /** It is there and can be read. */
        READABLE,
        /** It is missing or cannot be read. The version, if any, is a copy or the last one of that file. */
        UNAVAILABLE
    }

    /** @param heapBytes what the set needs once it is downloaded */
    record SetSummary(String digest, int size, long heapBytes) {
        SetSummary {
            Objects.checkIndex(size, ListFile.MAX_NETWORKS + 1);
        }

        static SetSummary of(Networks networks) {
            return new SetSummary(
                    networks.digest(), networks.set().size(), networks.set().memoryBytes());
        }
    }

    /** A {@link ListVersion} without its networks. */
    record VersionSummary(long stampMillis, Optional<String> owner, SetSummary good, Optional<SetSummary> listed) {
        static VersionSummary of(ListVersion version) {
            return new VersionSummary(
                    version.stampMillis(),
                    version.owner(),
                    SetSummary.of(version.good()),
                    version.listed().map(SetSummary::of));
        }
    }

    record Offer(State state, Optional<VersionSummary> version) {
        static final Offer NONE = new Offer(State.UNKNOWN, Optional.empty());
    }

    /** The offer of the load balancer with an id and a name. */
    record PeerOffer(String id, String name, Offer offer) {}

    record PageRequest(String entry, String digest, int from) {
        PageRequest {
            Objects.checkIndex(from, ListFile.MAX_NETWORKS);
        }
    }

    /** A list that this load balancer has loaded for a filter. */
    interface Offered {
        Offer offer();

        Optional<Networks> find(String digest);
    }

    private final Peers peers;
    private final Worker worker;
    private final Topic<String> changes;

    /** @param worker answers the other load balancers, and is closed with the lists */
    public ListExchange(Peers peers, Worker worker) {
        this.peers = peers;
        this.worker = worker;
        this.changes = peers.topic("list-changed", Codec.TEXT);
    }

    /**
     * Starts answering.
     *
     * @param lists finds a list by its entry, such as {@code file:/srv/list}
     * @param mayHaveChanged receives a test for the entries about which it is worth asking again
     */
    void open(Function<String, Optional<? extends Offered>> lists, Consumer<Predicate<String>> mayHaveChanged) {
        peers.answer(
                OFFER,
                worker,
                (from, entry) -> lists.apply(entry).map(Offered::offer).orElse(Offer.NONE));
        peers.answer(
                PAGE,
                worker,
                (from, page) -> lists.apply(page.entry())
                        .flatMap(list -> list.find(page.digest()))
                        .map(networks -> Networks.page(networks.set(), page.from()))
                        .orElse(""));
        changes.subscribe(worker, (from, entry) -> mayHaveChanged.accept(entry::equals));
        peers.watch(worker, view -> {
            if (!view.joined().isEmpty()) {
                mayHaveChanged.accept(entry -> true);
            }
        });
    }

    /** Tells the others to ask now. If the message is lost, they notice the change at their next poll. */
    void announceChange(String entry) {
        changes.broadcast(entry);
    }

    /** Returns an offer for each other load balancer, oldest first. Blocks. */
    List<PeerOffer> askForOffers(String entry) throws InterruptedIOException {
        List<String> ids = peers.otherIds();
        Map<String, String> names =
                peers.view().map(view -> view.displayNames()).orElse(Map.of());
        Map<String, Offer> offers = ask(OFFER, ids, entry, OFFER_TIMEOUT);
        return ids.stream()
                .map(id -> new PeerOffer(id, names.getOrDefault(id, id), offers.getOrDefault(id, Offer.NONE)))
                .toList();
    }

    /** Downloads a set that a load balancer has offered. Blocks, and never uses more heap than the summary says. */
    Networks download(String peerId, String entry, SetSummary wanted) throws IOException {
        var builder = new NetworkSet.Builder();
        int received = 0;
        while (received < wanted.size()) {
            var request = new PageRequest(entry, wanted.digest(), received);
            String page = ask(PAGE, List.of(peerId), request, PAGE_TIMEOUT).getOrDefault(peerId, "");
            if (page.isEmpty()) {
                throw new IOException("the transfer was interrupted");
            }
            List<String> lines = page.lines().toList();
            try {
                lines.forEach(builder::add);
            } catch (IllegalArgumentException quotesTheLine) {
                throw new IOException("a line is not a network");
            }
            received += lines.size();
            if (builder.memoryBytes() > wanted.heapBytes()) {
                throw new IOException("the list is larger than announced");
            }
        }
        return new Networks(builder.build(), wanted.digest());
    }

    private <Q, A> Map<String, A> ask(Question<Q, A> question, List<String> ids, Q request, Duration timeout)
            throws InterruptedIOException {
        var answers = peers.ask(question, ids, request, timeout, worker).thenApply(Optional::of);
        // The call ends by itself at its timeout, unless the worker has been closed.
        return TimeLimit.awaitOrElse(answers, timeout.multipliedBy(2), Optional.empty())
                .orElseThrow(() -> new InterruptedIOException("the other load balancers could not be asked"));
    }

    void close() {
        worker.close();
    }
}
