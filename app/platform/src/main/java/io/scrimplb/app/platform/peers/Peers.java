package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.FailureLog;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.MessageSender;
import io.scrimplb.membership.wire.WireLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries all messages to and from the other load balancers. Thread-safe.
 *
 * <p>Outgoing messages are dropped until the first list of cluster members arrives. To receive messages and membership
 * changes in arrival order, subscribe to both with the same worker.
 */
public final class Peers implements MembershipEvents {
    private static final Logger log = LoggerFactory.getLogger(Peers.class);

    private final Map<String, BiConsumer<Member, String>> subscribers = new ConcurrentHashMap<>();
    private final Map<String, Runnable> activators = new ConcurrentHashMap<>();
    private final List<Consumer<PeerView>> watchers = new CopyOnWriteArrayList<>();
    private final FailureLog failures = new FailureLog("peers");
    private final Set<String> loggedDrops = ConcurrentHashMap.newKeySet();
    private final Map<Long, PendingCall<?, ?>> calls = new ConcurrentHashMap<>();
    private final AtomicLong callNumbers = new AtomicLong();
    private volatile @Nullable PeerView view;

    /**
     * Messages waiting for {@link #connect}. Features may start sending as soon as the first cluster view arrives,
     * which can be just before that call. This list also serves as the lock for itself and for {@code sender}.
     */
    private final List<Consumer<MessageSender>> early = new ArrayList<>();

    private @Nullable MessageSender sender;

    /**
     * Creates a topic. This registers nothing, so it is safe to call from a constructor.
     *
     * @param name must match {@code [a-z-]{1,32}}
     */
    public <M> Topic<M> topic(String name, Codec<M> codec) {
        checkTopic(name);
        return new Topic<>(this, name, codec);
    }

    static void checkTopic(String name) {
        if (!WireLimits.TOPIC.matcher(name).matches()) {
            throw new IllegalArgumentException("the topic " + name + " does not match " + WireLimits.TOPIC);
        }
    }

    /**
     * Sends a request to other load balancers, and resends it to each of them until it answers. Never blocks.
     *
     * <p>The returned future completes on the worker once every target has answered or left the cluster, or when the
     * timeout expires. If there are no targets, it is already complete.
     *
     * <p>The future never completes exceptionally, but it stays incomplete if the worker is closed first. Cancelling it
     * stops the resending.
     *
     * @param targets the ids of the load balancers to ask
     * @param worker runs the timers and decodes the answers
     * @return the valid answers by member id
     */
    public <Q, A> CompletableFuture<Map<String, A>> ask(
            Question<Q, A> question, Collection<String> targets, Q request, Duration timeout, Worker worker) {
        if (targets.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        long number = callNumbers.incrementAndGet();
        List<Chunk> chunks =
                split(question, number, question.requests().encoder().apply(request));
        PendingCall<Q, A> call = new PendingCall<>(this, question, targets, chunks, worker);
        calls.put(number, call);
        subscribers.putIfAbsent(question.answerTopic(), (from, message) -> receiveAnswer(question, from, message));
        CompletableFuture<Map<String, A>> result = call.start(timeout);
        var unused = result.whenComplete((answers, cancelled) -> {
            calls.remove(number);
            call.stop();
        });
        return result;
    }

    /**
     * Sends a request to a single load balancer and passes the answer to a callback.
     *
     * @param receiver receives the answer, or empty if no valid answer arrived. It runs on the worker, which logs any
     *     exception that it throws
     */
    public <Q, A> void ask(
            Question<Q, A> question,
            String target,
            Q request,
            Duration timeout,
            Worker worker,
            Consumer<Optional<A>> receiver) {
        var unused = ask(question, List.of(target), request, timeout, worker)
                .thenAccept(answers -> worker.execute(() -> receiver.accept(Optional.ofNullable(answers.get(target)))));
    }

    private void receiveAnswer(Question<?, ?> question, Member from, String message) {
        decode(question.name(), Chunk.CODEC, from, message).ifPresent(chunk -> {
            PendingCall<?, ?> call = calls.get(chunk.call());
            if (call != null) {
                call.receive(from, chunk);
            }
        });
    }

    /**
     * Starts answering a question, replacing any earlier handler.
     *
     * @param executor runs the decoder and the handler
     * @param handler must be idempotent, because a request is handled again if its answer is lost
     */
    public <Q, A> void answer(Question<Q, A> question, Executor executor, BiFunction<Member, Q, A> handler) {
        answerLater(
                question, executor, (from, request) -> CompletableFuture.completedFuture(handler.apply(from, request)));
    }

    /**
     * Registers an asynchronous request handler. The rules of {@link #answer} apply. The handler must eventually
     * complete or cancel the future that it returns. Cancelling sends no answer.
     */
    public <Q, A> void answerLater(
            Question<Q, A> question, Executor executor, BiFunction<Member, Q, CompletableFuture<A>> handler) {
        subscribe(question.name(), new Responder<>(this, question, executor, handler));
    }

    /** Returns a future that means "send no answer". Handlers registered with {@link #answerLater} can return it. */
    public static <A> CompletableFuture<A> noAnswer() {
        return CompletableFuture.failedFuture(new CancellationException());
    }

    /**
     * Registers a watcher for changes in cluster membership. It receives the current view of the members, if there is
     * one, and every later view.
     *
     * @param worker runs the watcher. Pass {@code Runnable::run} to be notified before request routing is updated; the
     *     watcher must then not block
     */
    public synchronized void watch(Executor worker, Consumer<PeerView> watcher) {
        Consumer<PeerView> posting = next -> worker.execute(() -> watcher.accept(next));
        watchers.add(posting);
        view().ifPresent(now ->
                posting.accept(new PeerView(now.self(), now.all(), now.suspected(), now.others(), List.of())));
    }

    /**
     * Registers a callback for starting a feature on demand. It runs on the cluster thread when a message arrives for a
     * topic that has no subscriber.
     *
     * @param activator the callback. If it subscribes to the topic, the message is still delivered
     */
    public void onDemand(String topic, Runnable activator) {
        activators.put(topic, activator);
    }

    /**
     * Returns the latest view. It is empty until a cluster has been joined or created, which may be long after startup.
     */
    public Optional<PeerView> view() {
        return Optional.ofNullable(view);
    }

    /** Returns the ids of the other load balancers, oldest first. */
    public List<String> otherIds() {
        return view().map(PeerView::otherIds).orElse(List.of());
    }

    /** Sets the sender and flushes the queued messages. Called once, when the cluster is joined. */
    public void connect(MessageSender cluster) {
        synchronized (early) {
            early.forEach(message -> message.accept(cluster));
            early.clear();
            sender = cluster;
        }
    }

    void subscribe(String topic, BiConsumer<Member, String> subscriber) {
        subscribers.put(topic, subscriber);
    }

    <M> Optional<M> decode(String topic, Codec<M> codec, Member from, String text) {
        try {
            return Optional.of(codec.decoder().decode(text));
        } catch (IOException | RuntimeException e) {
            // The text of the exception is not logged, because it may quote a private key.
            logDropped(topic, "cannot be read", "check the version of " + from.name());
            return Optional.empty();
        }
    }

    /** Logs a warning that messages are being dropped, but only once for each combination of topic and reason. */
    void logDropped(String topic, String reason, String detail) {
        if (loggedDrops.add(topic + " " + reason)) {
            log.warn("dropping messages about {} that {}; {}", topic, reason, detail);
        }
    }

    /**
     * Splits a request or answer into chunks. If the text exceeds the maximum length that {@code question} allows, logs
     * a warning and returns an empty list.
     */
    List<Chunk> split(Question<?, ?> question, long call, String text) {
        if (text.length() > question.maxChars()) {
            logDropped(question.name(), "are too long", "please report this");
            return List.of();
        }
        return Chunk.split(call, text);
    }

    void send(String to, String topic, List<Chunk> chunks) {
        for (Chunk chunk : chunks) {
            send(to, topic, chunk.encode());
        }
    }

    void send(String to, String topic, String text) {
        MessageSender connected;
        synchronized (early) {
            connected = sender;
            if (connected == null && view != null) {
                early.add(cluster -> cluster.send(to, topic, text));
            }
        }
        if (connected != null) {
            connected.send(to, topic, text);
        }
    }

    @Override
    public synchronized void viewChanged(ClusterView cluster) {
        PeerView next = PeerView.of(cluster, view().map(PeerView::others).orElse(List.of()));
        view = next;
        watchers.forEach(watcher -> failures.run(() -> watcher.accept(next)));
        for (PendingCall<?, ?> call : calls.values()) {
            call.retainMembers(next.otherIds());
        }
    }

    @Override
    public void received(Member from, String topic, String content) {
        if (!subscribers.containsKey(topic)) {
            activators.getOrDefault(topic, () -> {}).run();
        }
        subscribers.getOrDefault(topic, (member, text) -> {}).accept(from, content);
    }
}
