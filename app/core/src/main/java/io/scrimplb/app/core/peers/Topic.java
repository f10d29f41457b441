package io.scrimplb.app.core.peers;

import io.scrimplb.membership.Member;
import io.scrimplb.membership.wire.WireLimits;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The messages of one protocol between load balancers; see {@link Peers#topic}. Sending never blocks, and a message may be lost. Those
 * of one sender that arrive are in order. Thread-safe.
 */
public final class Topic<M> {
    /** Longest text of a message. */
    public static final int MAX_CHARS = WireLimits.MESSAGE_CHARS;

    /** Characters of the received messages that may wait for the worker. Further messages are dropped. */
    static final int MAX_QUEUED_CHARS = 4 << 20;

    /** What a waiting message counts beyond its text, so that empty ones are limited too. */
    static final int OVERHEAD_CHARS = 200;

    /** Items that the first message of a list is tried with. */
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

    String name() {
        return name;
    }

    /**
     * Begins to receive, in place of an earlier subscriber.
     *
     * @param worker runs decoder and receiver in order. {@code Runnable::run} will do if they are quick and never block
     * @param receiver gets the sender, whose connection has proved that it is a load balancer, and the message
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

    /** Sends a message to the load balancer with an id. */
    public void send(String to, M message) {
        send(List.of(to), message);
    }

    /** Sends a message to all other load balancers. */
    public void broadcast(M message) {
        send(peers.otherIds(), message);
    }

    /** Sends a message to the load balancers with these ids. */
    public void send(Collection<String> to, M message) {
        sendSplit(to, List.of(message), one -> one.get(0));
    }

    /**
     * Sends a list in as many messages as {@link #MAX_CHARS} demands; none for an empty list.
     *
     * @param message makes a message of a part of the list
     */
    public <T> void sendSplit(Collection<String> to, List<T> items, Function<List<T>, M> message) {
        if (to.isEmpty() || items.isEmpty()) {
            return;
        }
        // Each part is sized by the one before, so that a long list is never encoded as a whole.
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
