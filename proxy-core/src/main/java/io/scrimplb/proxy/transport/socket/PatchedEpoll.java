package io.scrimplb.proxy.transport.socket;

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
 * Wraps Netty's epoll handler to save system calls and to work around two bugs.
 *
 * <p>Netty calls epoll_ctl twice for a new channel: once to add it and once to set its event mask. This class combines
 * the two calls.
 *
 * <p>Both bugs lose connections in Netty 4.2.22:
 *
 * <ul>
 * <li>Netty removes a channel from the epoll set when its event mask becomes empty, but forgets that it did
 * (netty/netty#16689). The next epoll_ctl fails with ENOENT. The workaround is to register the channel again.
 * <li>A new channel can reuse a closed channel's file descriptor and receive its pending event. The new channel then
 * fails with ENOTCONN. The workaround is to ignore its events until the next epoll_wait. This is safe because epoll is
 * level-triggered.
 * </ul>
 */
final class PatchedEpoll implements IoHandler {
    private static final Logger log = LoggerFactory.getLogger(PatchedEpoll.class);

    /**
     * After 256 new channels in one event loop iteration, further reads wait for the next iteration. Output events are
     * still handled, so that connects do not time out.
     *
     * <p>This bounds memory use. One HTTP/2 read can open hundreds of endpoint channels, which stay in memory until the
     * iteration ends.
     */
    static final int MAX_NEW_CHANNELS = 256;

    private final IoHandler epoll;

    /**
     * A linked list of new channels that have not been added to epoll yet. We add them just before the next poll. By
     * then we know which events they need, so one system call is enough.
     */
    private @Nullable Registration waiting;

    /**
     * Identifies the current batch of epoll events. During a batch, a new channel may reuse the file descriptor of one
     * that has just closed. This number lets the new channel ignore events meant for the old one.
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
     * Sits between epoll and a channel, intercepting the calls in both directions. One object implements both
     * interfaces to save memory.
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

        private long createdInPhase;

        @SuppressWarnings("NullAway.Init") // Registered before anybody sees it.
        Registration(EpollIoHandle channel) {
            this.channel = channel;
        }

        void renew() throws Exception {
            createdInPhase = phase;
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
            if (createdInPhase != phase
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
