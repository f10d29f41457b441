package io.scrimplb.app.core.peers;

import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.MessageSender;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.seed.io.FailureLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The only way to the other load balancers. It exists before the cluster is joined, and drops what is sent until the first view. A
 * worker that both {@link #watch watches} and {@link Topic#subscribe subscribes} gets views and messages in their order. Thread-safe.
 */
public final class Peers implements MembershipEvents {
    private final Map<String, BiConsumer<Member, String>> subscribers = new ConcurrentHashMap<>();
    private final Map<String, Runnable> activators = new ConcurrentHashMap<>();
    private final List<Consumer<PeerView>> watchers = new CopyOnWriteArrayList<>();
    private final FailureLog failures = new FailureLog("peers");
    private volatile @Nullable PeerView view;

    /** What was sent in the moment between the first view and {@link #connect}. Guards itself and the sender. */
    private final List<Consumer<MessageSender>> early = new ArrayList<>();

    private @Nullable MessageSender sender;

    /**
     * Names a protocol. Registers nothing, so a constructor may call it.
     *
     * @param name matches {@code [a-z-]{1,32}}
     */
    public <M> Topic<M> topic(String name, Codec<M> codec) {
        if (!WireLimits.TOPIC.matcher(name).matches()) {
            throw new IllegalArgumentException("the topic " + name + " does not match " + WireLimits.TOPIC);
        }
        return new Topic<>(this, name, codec);
    }

    /**
     * Passes on the present view, if there is one, and one for each change of the cluster. None is dropped.
     *
     * @param worker with {@code Runnable::run}, the watcher gets a view before the routing does, and must not block
     */
    public synchronized void watch(Executor worker, Consumer<PeerView> watcher) {
        Consumer<PeerView> posting = next -> worker.execute(() -> watcher.accept(next));
        watchers.add(posting);
        view().ifPresent(now ->
                posting.accept(new PeerView(now.self(), now.all(), now.suspected(), now.others(), List.of())));
    }

    /**
     * For a feature that loads nothing until another load balancer needs it.
     *
     * @param activator runs on the cluster's thread for each message while the topic has no subscriber. If it subscribes, the
     *     subscriber gets that message
     */
    public void onDemand(String topic, Runnable activator) {
        activators.put(topic, activator);
    }

    /** The latest view; empty until a cluster is found or founded, which may be long after the start. */
    public Optional<PeerView> view() {
        return Optional.ofNullable(view);
    }

    /** The ids of the other load balancers, the oldest first. */
    public List<String> otherIds() {
        return view().map(PeerView::otherIds).orElse(List.of());
    }

    /** Called once, by whoever joins the cluster. */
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
    }

    @Override
    public void received(Member from, String topic, String content) {
        if (!subscribers.containsKey(topic)) {
            activators.getOrDefault(topic, () -> {}).run();
        }
        subscribers.getOrDefault(topic, (member, text) -> {}).accept(from, content);
    }
}
