package io.scrimplb.proxy.transport;

import io.netty.channel.IoEvent;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps Netty's epoll handler to save system calls and work around bugs. Netty adds each new channel to the epoll set
 * and modifies the entry as soon as the channel starts to read or connect. This class instead adds the channel once,
 * before the next wait, with its final event mask.
 *
 * <p>It also works around two bugs in Netty 4.2.21 that lose connections:
 * <ul>
 * <li>A channel with an empty event mask is removed from the epoll set (netty/netty#16689), but Netty still treats it
 * as registered. This happens, for example, after a half-close while reading is paused. The next epoll_ctl then fails
 * with ENOENT. This class registers the channel again.
 * <li>Events are reported by file descriptor. If a channel closes with an event pending, a new channel may reuse the
 * descriptor and receive that event. It then reads before it has connected, and fails with ENOTCONN. This class
 * withholds events from a new channel until the next wait. No event is lost, because epoll is level-triggered.
 * </ul>
 */
final class PatchedEpoll implements IoHandler {
    private static final Logger log = LoggerFactory.getLogger(PatchedEpoll.class);

    /**
     * Once this many channels have been opened in one loop iteration, further input events are deferred to the next
     * iteration.
     *
     * <p>This bounds memory. One HTTP/2 read can open and close hundreds of endpoint connections, and none of them is
     * freed until the end of the iteration.
     *
     * <p>Output events are never deferred. They also signal a completed connect, which could otherwise time out.
     */
    static final int MAX_NEW_CHANNELS = 256;

    private final IoHandler epoll;

    /**
     * The head of a linked list of new channels. They are added to the epoll set just before the loop next waits for
     * events.
     */
    private @Nullable Registration waiting;

    /**
     * A counter that is incremented before and after each batch of epoll events. It identifies channels that were
     * created during the current batch, which must not receive its events.
     */
    private long phase;

    /** The number of channels registered in this event loop iteration. */
    private int newChannels;

    private PatchedEpoll(IoHandler epoll) {
        this.epoll = epoll;
    }

    static IoHandlerFactory factory() {
        IoHandlerFactory epoll = EpollIoHandler.newFactory();
        return executor -> new PatchedEpoll(epoll.newHandler(executor));
    }

    @Override
    public int run(IoHandlerContext context) {
        for (Registration next = waiting; next != null; next = waiting) {
            waiting = next.following;
            next.following = null;
            next.join();
        }
        newChannels = 0;
        phase++;
        try {
            return epoll.run(context);
        } finally {
            phase++;
        }
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
        Registration registration = new Registration((EpollIoHandle) handle);
        registration.renew();
        newChannels++;
        return registration;
    }

    @Override
    public void initialize() {
        epoll.initialize();
    }

    @Override
    public void prepareToDestroy() {
        epoll.prepareToDestroy();
    }

    @Override
    public void destroy() {
        epoll.destroy();
    }

    @Override
    public void wakeup() {
        epoll.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> handleType) {
        return epoll.isCompatible(handleType);
    }

    /**
     * Intercepts calls between epoll and a channel in both directions. It implements both interfaces to save an object
     * per connection.
     */
    private final class Registration implements IoRegistration, EpollIoHandle {
        private final EpollIoHandle channel;
        private IoRegistration current;
        private boolean outOfSet;

        private boolean submitted;

        /** A new channel's event mask, held until the channel is added to the epoll set. */
        private @Nullable IoOps first;

        /** The next element of the {@link #waiting} list. */
        private @Nullable Registration following;

        private long bornIn;

        @SuppressWarnings("NullAway.Init") // Registered before anybody sees it.
        Registration(EpollIoHandle channel) {
            this.channel = channel;
        }

        void renew() throws Exception {
            bornIn = phase;
            current = epoll.register(this);
        }

        @Override
        public long submit(IoOps ops) {
            if (!channel.fd().isOpen()) {
                // Ignore the operation on a closed channel, because another channel may already be reusing its file
                // descriptor.
                return -1;
            }
            if (!submitted) {
                submitted = true;
                if (ops.equals(EpollIoOps.EPOLLRDHUP)) {
                    following = waiting;
                    waiting = this;
                    first = ops;
                    return EpollIoOps.EPOLLRDHUP.value();
                }
            }
            first = null;
            if (ops.equals(EpollIoOps.NONE)) {
                outOfSet = true;
            } else if (outOfSet) {
                outOfSet = false;
                if (current.cancel()) {
                    try {
                        renew();
                    } catch (Exception e) {
                        throw new IllegalStateException("a channel could not be registered again", e);
                    }
                }
            }
            return current.submit(ops);
        }

        /** Adds a new channel to the epoll set, unless it has been closed or already added with another event mask. */
        void join() {
            IoOps ops = first;
            if (ops != null && channel.fd().isOpen()) {
                try {
                    submit(ops);
                } catch (RuntimeException e) {
                    // The kernel is out of memory. Close the channel, because its events would never be delivered.
                    log.debug("a channel could not be registered", e);
                    closeChannel();
                }
            }
        }

        private void closeChannel() {
            try {
                channel.close();
            } catch (Exception e) {
                log.debug("a channel could not be closed", e);
            }
        }

        @Override
        public void handle(IoRegistration registration, IoEvent event) {
            if (bornIn != phase
                    && (newChannels < MAX_NEW_CHANNELS
                            || ((EpollIoEvent) event).ops().equals(EpollIoOps.EPOLLOUT))) {
                channel.handle(this, event);
            }
        }

        @Override
        public FileDescriptor fd() {
            return channel.fd();
        }

        @Override
        public void registered() {
            channel.registered();
        }

        @Override
        public void unregistered() {
            channel.unregistered();
        }

        @Override
        public void close() throws Exception {
            channel.close();
        }

        @Override
        public <T> T attachment() {
            return current.attachment();
        }

        @Override
        public boolean isValid() {
            return current.isValid();
        }

        @Override
        public boolean cancel() {
            return current.cancel();
        }
    }
}
