package io.scrimplb.app.platform.cluster;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipStats;
import io.scrimplb.membership.Placement;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
class MovingMembershipTest {
    private static final InetAddress NEXT = InetAddress.getLoopbackAddress();

    private final FakeMembership first = new FakeMembership();
    private final FakeMembership second = new FakeMembership();
    private final CountDownLatch network = new CountDownLatch(1);
    private final CountDownLatch moved = new CountDownLatch(1);
    private final AtomicInteger refused = new AtomicInteger();
    /** How often the next address refuses. */
    private volatile int refusals = 1;

    /** Its thread keeps tasks without running them. */
    private static final class FakeMembership implements Membership {
        private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        private final List<Runnable> whenJoined = new CopyOnWriteArrayList<>();
        private volatile boolean closed;

        @Override
        public List<Executor> threads() {
            return List.of(task -> {
                if (closed) {
                    throw new RejectedExecutionException();
                }
                tasks.add(task);
            });
        }

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public ClusterView view() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean joined() {
            return true;
        }

        @Override
        public void runWhenJoined(Runnable task) {
            whenJoined.add(task);
        }

        @Override
        public Optional<ClusterProblem> whyIsolated() {
            return Optional.empty();
        }

        @Override
        public void announce(MemberDocument announcement) {}

        @Override
        public void send(String loadBalancerId, String topic, String content) {}

        @Override
        public void report(String backendId, List<String> problems) {}

        @Override
        public void reportCondition(BackendCondition condition) {}

        @Override
        public void reportProblems(MemberProblems problems) {}

        @Override
        public void reportProgress(String backendId, DrainProgress progress) {}

        @Override
        public void inquire(String loadBalancerId, Inquiry inquiry) {}

        @Override
        public void answer(String memberId, Placement placement) {}

        @Override
        public MembershipStats stats() {
            return new MembershipStats(0, 0, 0, 0, 0);
        }
    }

    private MovingMembership membership() throws Exception {
        InetAddress lost = InetAddress.getByName("192.0.2.1");
        AdvertisedAddress own = new AdvertisedAddress(
                lost,
                address -> !address.equals(lost),
                address -> true,
                () -> network.getCount() == 0 ? Optional.of(NEXT) : Optional.empty());
        var membership = new MovingMembership(first, this::join, moved::countDown);
        membership.follow(own);
        return membership;
    }

    private Membership join(InetAddress address) throws StartException {
        assertThat(address).isEqualTo(NEXT);
        assertThat(first.closed).as("the old membership has ended").isTrue();
        if (refused.getAndIncrement() < refusals) {
            throw new StartException(StartException.Kind.PORT, "the port is taken");
        }
        return second;
    }

    @Test
    void joinsAgainAtTheNewAddressOfTheHostUntilThatWorks() throws Exception {
        try (MovingMembership membership = membership()) {
            assertThat(first.closed).isFalse();
            network.countDown();
            assertThat(moved.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            assertThat(refused).hasValue(2);
            assertThat(second.closed).isFalse();
        }
        assertThat(second.closed).isTrue();
    }

    @Test
    void aTaskThatTheOldThreadMayHaveLostRunsOnTheNewOne() throws Exception {
        try (MovingMembership membership = membership()) {
            Runnable heartbeat = () -> {};
            membership.threads().get(0).execute(heartbeat);
            assertThat(first.tasks).containsExactly(heartbeat);
            network.countDown();
            assertThat(moved.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            assertThat(second.tasks).containsExactly(heartbeat);
        }
    }

    @Test
    void aLongSearchForAPlaceDoesNotLookLikeAThreadThatHangs() throws Exception {
        refusals = Integer.MAX_VALUE;
        try (MovingMembership membership = membership()) {
            CountDownLatch beforeMove = new CountDownLatch(1);
            membership.threads().get(0).execute(beforeMove::countDown);
            network.countDown();
            assertThat(beforeMove.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            CountDownLatch between = new CountDownLatch(1);
            membership.threads().get(0).execute(between::countDown);
            assertThat(between.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        }
    }

    @Test
    void whatWaitsForTheClusterRunsOnceAfterAMove() throws Exception {
        try (MovingMembership membership = membership()) {
            AtomicInteger runs = new AtomicInteger();
            membership.runWhenJoined(runs::incrementAndGet);
            network.countDown();
            assertThat(moved.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            second.whenJoined.forEach(Runnable::run);
            assertThat(runs).hasValue(1);
            first.whenJoined.forEach(Runnable::run);
            assertThat(runs).hasValue(1);
        }
    }

    @Test
    void joinsWhenAnAddressThatWasGoneDuringTheMoveIsBack() throws Exception {
        // Not an address of this host, so joining there fails first.
        InetAddress flapping = InetAddress.getByName("192.0.2.2");
        AdvertisedAddress own = new AdvertisedAddress(
                InetAddress.getByName("192.0.2.1"),
                address -> address.equals(flapping),
                address -> true,
                () -> Optional.of(flapping));
        MovingMembership.Joining refusedOnce = address -> {
            if (refused.getAndIncrement() == 0) {
                throw new StartException(StartException.Kind.PORT, "no such address");
            }
            return second;
        };
        try (MovingMembership membership = new MovingMembership(first, refusedOnce, moved::countDown)) {
            membership.follow(own);
            assertThat(moved.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            assertThat(membership.joined()).isTrue();
        }
    }
}
