package io.scrimplb.app.routing.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MailboxTest {
    private static final Member WEB =
            new Member("1", "web", Role.BACKEND, InetSocketAddress.createUnresolved("10.0.0.2", 9999));
    private static final MemberFacts FACTS = new MemberFacts(Claims.UNLIMITED, Optional.empty());

    private final Mailbox mailbox = new Mailbox();

    @Test
    void waitingAnnouncementsAreReplacedByTheLatestAndDelayNothingElse() throws Exception {
        mailbox.postAnnouncement(WEB, new Announcement(1, null, List.of()), FACTS);
        mailbox.postProblem(ClusterProblem.Kind.JOIN_REFUSED.of("something"));
        assertThat(mailbox.takeOthers(0)).singleElement().isInstanceOf(Mailbox.ClusterProblemEvent.class);
        assertThat(mailbox.takeOthers(0)).isEmpty();

        mailbox.postAnnouncement(WEB, new Announcement(2, null, List.of()), FACTS);
        assertThat(mailbox.take(0))
                .singleElement()
                .isInstanceOfSatisfying(
                        Mailbox.AnnouncementEvent.class,
                        event -> assertThat(event.latest.revision()).isEqualTo(2));
        assertThat(mailbox.take(0)).isEmpty();
    }

    @Test
    void anOrderedTaskDoesNotOvertakeAThrottledAnnouncement() throws Exception {
        mailbox.postAnnouncement(WEB, new Announcement(1, null, List.of()), FACTS);
        mailbox.post(new Mailbox.OrderedEvent(registry -> {}));

        assertThat(mailbox.takeOthers(0)).isEmpty();
        assertThat(mailbox.take(0))
                .hasExactlyElementsOfTypes(Mailbox.AnnouncementEvent.class, Mailbox.OrderedEvent.class);
    }

    @Test
    void viewsDoNotIncreaseTheNumberOfWaitingAnnouncements() throws Exception {
        for (int revision = 1; revision <= 100; revision++) {
            mailbox.postView(new ClusterView(WEB, List.of(WEB), Set.of()));
            mailbox.postAnnouncement(WEB, new Announcement(revision, null, List.of()), FACTS);
            assertThat(mailbox.takeOthers(0)).singleElement().isInstanceOf(Mailbox.ViewEvent.class);
        }
        assertThat(mailbox.take(0))
                .singleElement()
                .isInstanceOfSatisfying(
                        Mailbox.AnnouncementEvent.class,
                        event -> assertThat(event.latest.revision()).isEqualTo(100));
    }

    @Test
    void anAnnouncementAfterAViewIsHandledAfterIt() throws Exception {
        mailbox.postAnnouncement(WEB, new Announcement(1, null, List.of()), FACTS);
        mailbox.postView(new ClusterView(WEB, List.of(WEB), Set.of()));
        mailbox.postAnnouncement(WEB, new Announcement(2, null, List.of()), FACTS);
        assertThat(mailbox.take(0)).hasExactlyElementsOfTypes(Mailbox.ViewEvent.class, Mailbox.AnnouncementEvent.class);
    }
}
