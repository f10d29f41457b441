package io.scrimplb.app.platform.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AnnouncementReaderTest {
    private final Map<String, Integer> applications = new HashMap<>();
    private final ManualWorker worker = new ManualWorker();
    private boolean lacksMemory;

    private final AnnouncementEvents listener = new AnnouncementEvents() {
        @Override
        public void announced(Member member, Announcement announcement, MemberFacts facts) {
            if (lacksMemory && !announcement.applications().isEmpty()) {
                throw new OutOfMemoryError();
            }
            applications.put(member.name(), announcement.applications().size());
        }
    };
    private final AnnouncementReader reader = new AnnouncementReader(List.of(listener), () -> 5, worker);

    private static Member member(String name) {
        return new Member(name, name, Role.BACKEND, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
    }

    private void announce(String name, int count) {
        List<Application> offered = IntStream.range(0, count)
                .mapToObj(i -> Application.named("app" + i).withPort(3000))
                .toList();
        reader.documentChanged(
                member(name),
                AnnouncementCodec.encode(new Announcement(count, null, offered)),
                new MemberFacts(Claims.UNLIMITED, Optional.empty()));
    }

    @Test
    void theLargestMachineIsLeftOutUntilThereIsRoom() {
        announce("big", 4);
        announce("small", 2);

        assertThat(applications).isEqualTo(Map.of("big", 0, "small", 2));
        assertThat(reader.problems())
                .singleElement()
                .matches(Problem::isError)
                .extracting(Problem::details)
                .asString()
                .contains("big", "4 definitions", "holds 5");

        reader.viewChanged(new ClusterView(member("big"), List.of(member("big")), Set.of()));

        assertThat(applications).containsEntry("big", 4);
        assertThat(reader.problems()).isEmpty();
    }

    @Test
    void anAnnouncementThatCannotBeReadEndsThePreviousOneAndIsTriedAgain() {
        announce("web", 1);
        lacksMemory = true;
        announce("web", 2);

        assertThat(applications).containsEntry("web", 0);
        assertThat(reader.problems()).singleElement().matches(Problem::isError);

        lacksMemory = false;
        worker.advance(AnnouncementReader.RETRY);

        assertThat(applications).containsEntry("web", 2);
        assertThat(reader.problems()).isEmpty();
    }
}
