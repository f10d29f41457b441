package io.scrimplb.app.platform.peers;

import io.scrimplb.membership.Member;
import io.scrimplb.membership.wire.WireLimits;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A channel for the messages of one protocol between load balancers; see {@link Peers#topic}. Sending never blocks.
 * Messages may be lost, but messages from the same sender are never reordered. Thread-safe.
 */
public final class Topic<M> {
    /** Maximum length of an encoded message. */
    public static final int MAX_CHARS = WireLimits.MESSAGE_CHARS;

    /** Maximum total length of the received messages queued for the worker. Additional messages are dropped. */
    static final int MAX_QUEUED_CHARS = 4 << 20;

    /**
     * Added to each message's length when the queue size is calculated. Without it, empty messages could queue up
     * without limit.
     */
    static final int OVERHEAD_CHARS = 200;

    /** Initial number of items per message when a list is split. */
    private static final int FIRST_PART = 32;

    private final Peers peers;
    private final String name;
    private final Codec<M> codec;
    private final AtomicInteger queuedChars = new AtomicInteger();

    Topic(Peers peers, String name, Codec<M> codec) {
        this.peers = peers;
        this.name = name;
        this.codec = codec;
    }

    /**
     * Subscribes to this topic, replacing any previous subscriber.
     *
     * @param worker decodes and delivers the messages in order. Use {@code Runnable::run} if that work is quick and
     *     never blocks
     * @param receiver called with the sender and the message. The sender is always an authenticated load balancer
     */
    public void subscribe(Executor worker, BiConsumer<Member, M> receiver) {
        peers.subscribe(name, (from, text) -> {
            int chars = text.length() + OVERHEAD_CHARS;
            if (queuedChars.get() + chars > MAX_QUEUED_CHARS) {
                peers.logDropped(
                        name, "arrive faster than they can be processed", "the most recent was from " + from.name());
                return;
            }
            worker.execute(() -> {
                queuedChars.addAndGet(-chars);
                peers.decode(name, codec, from, text).ifPresent(message -> receiver.accept(from, message));
            });
            queuedChars.addAndGet(chars);
        });
    }

    /** Sends a message to the load balancer with the given id. */
    public void send(String to, M message) {
        send(List.of(to), message);
    }

    /** Sends a message to all other load balancers. */
    public void broadcast(M message) {
        send(peers.otherIds(), message);
    }

    /** Sends a message to the load balancers with these ids. */
    public void send(Collection<String> to, M message) {
        sendSplit(to, List.of(message), batch -> batch.get(0));
    }

    /**
     * Sends a list, split into messages of at most {@link #MAX_CHARS}. Nothing is sent for an empty list.
     *
     * @param message creates the message for a sublist
     */
    public <T> void sendSplit(Collection<String> to, List<T> items, Function<List<T>, M> message) {
        if (to.isEmpty() || items.isEmpty()) {
            return;
        }
        // Split the list into parts that each fit into a message. The size of each part is estimated from the previous
        // part, so the whole list never has to be encoded at once.
        int count = FIRST_PART;
        for (int from = 0; from < items.size(); ) {
            count = Math.min(count, items.size() - from);
            String text = codec.encoder().apply(message.apply(items.subList(from, from + count)));
            if (text.length() <= MAX_CHARS) {
                to.forEach(id -> peers.send(id, name, text));
                from += count;
                count *= text.length() < MAX_CHARS / 2 ? 2 : 1;
            } else if (count > 1) {
                count /= 2;
            } else {
                peers.logDropped(name, "are too long", "please report this");
                from++;
            }
        }
    }
}
