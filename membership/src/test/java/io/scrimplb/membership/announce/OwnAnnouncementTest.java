package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.membership.wire.WireMessage;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OwnAnnouncementTest {
    private final OwnAnnouncement offer = new OwnAnnouncement(new WireCodec(), false);

    @Test
    void firstAnnouncementIsEmpty() {
        assertThat(offer.answer(WireMessage.NOTHING_KNOWN)).isEqualTo(new WireMessage.Announce(Announcement.NONE));
    }

    @Test
    void changeWithoutAHigherRevisionGetsTheNextOne() {
        offer.announce(announcement(0, "blog"));
        assertThat(offer.current().revision()).isEqualTo(1);

        assertThat(offer.announce(announcement(0, "blog")).changed())
                .as("the same")
                .isFalse();
        assertThat(offer.announce(announcement(0, "shop")).changed()).isTrue();
        assertThat(offer.current()).isEqualTo(announcement(2, "shop"));
        offer.announce(announcement(9, "cart"));
        assertThat(offer.current().revision()).isEqualTo(9);
    }

    @Test
    void thePlacesOfDefinitionsPushNoApplicationOut() {
        var ofTenant = new OwnAnnouncement(new WireCodec(), true);
        ApplicationOptions options = ApplicationOptions.NONE.withDefinedIn("x".repeat(WireLimits.DEFINED_IN_CHARS));
        List<Application> many = IntStream.range(0, 300)
                .mapToObj(i -> Application.named("app" + i).withPort(80).withOptions(options))
                .toList();

        assertThat(ofTenant.announce(new Announcement(1, null, many)).problems())
                .isEmpty();
        assertThat(ofTenant.current().applications()).hasSameSizeAs(many);
    }

    @Test
    void announcementOvertakenByANewerOneIsIgnored() {
        offer.announce(announcement(6, "new"));

        assertThat(offer.announce(announcement(5, "old")).changed()).isFalse();

        assertThat(offer.current()).isEqualTo(announcement(6, "new"));
    }

    @Test
    void queryWithTheCurrentRevisionIsAnsweredWithUnchanged() {
        offer.announce(announcement(5, "blog"));

        assertThat(offer.answer(5)).isEqualTo(new WireMessage.Unchanged(5));
        assertThat(offer.answer(4)).isEqualTo(new WireMessage.Announce(announcement(5, "blog")));
    }

    @Test
    void invalidApplicationsAreLeftOutWithAReason() {
        OwnAnnouncement.Change outcome = offer.announce(announcement(1, "blog", "blog", "a b"));

        assertThat(offer.current()).isEqualTo(announcement(1, "blog"));
        assertThat(outcome.problems()).hasSize(2);
    }

    @Test
    void memberWithATokenAnnouncesOnlyWhatFits() {
        OwnAnnouncement ofToken = new OwnAnnouncement(new WireCodec(), true);
        String[] names = IntStream.range(0, 500)
                .mapToObj(i -> "application-" + "x".repeat(40) + i)
                .toArray(String[]::new);

        OwnAnnouncement.Change outcome = ofToken.announce(announcement(1, names));

        assertThat(new WireCodec().encode(new WireMessage.Announce(ofToken.current())))
                .hasSizeBetween(WireLimits.TOKEN_MESSAGE_BYTES - 2_000, WireLimits.TOKEN_MESSAGE_BYTES);
        assertThat(outcome.problems()).singleElement().asString().endsWith("of a member with a join token");
        assertThat(offer.announce(announcement(1, names)).problems()).isEmpty();
    }

    @Test
    void hundredApplicationsWithTenDomainsEachFitForAMemberWithAToken() {
        List<Application> applications = IntStream.range(0, 100)
                .mapToObj(i -> Application.named("application-" + i)
                        .withDomains(IntStream.range(0, 10)
                                .mapToObj(d -> "www-" + d + ".application-" + i + ".example.com")
                                .toList())
                        .withListenPort(443)
                        .withPort(8081)
                        .withVersion("1.0.0"))
                .toList();

        assertThat(new OwnAnnouncement(new WireCodec(), true)
                        .announce(new Announcement(1, null, applications))
                        .problems())
                .isEmpty();
    }

    private static Announcement announcement(long revision, String... names) {
        return new Announcement(
                revision,
                null,
                List.of(names).stream()
                        .map(name -> Application.named(name).withPort(80))
                        .toList());
    }
}
