package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.wire.WireMessage;
import org.junit.jupiter.api.Test;

class OwnAnnouncementTest {
    private final OwnAnnouncement offer = new OwnAnnouncement();

    @Test
    void firstAnnouncementIsEmpty() {
        assertThat(offer.answer(WireMessage.NOTHING_KNOWN)).isEqualTo(new WireMessage.Announce(MemberDocument.NONE));
    }

    @Test
    void changeWithoutAHigherRevisionGetsTheNextOne() {
        offer.announce(announcement(0, "blog"));
        assertThat(offer.current().revision()).isEqualTo(1);

        assertThat(offer.announce(announcement(0, "blog"))).as("the same").isFalse();
        assertThat(offer.announce(announcement(0, "shop"))).isTrue();
        assertThat(offer.current()).isEqualTo(announcement(2, "shop"));
        offer.announce(announcement(9, "cart"));
        assertThat(offer.current().revision()).isEqualTo(9);
    }

    @Test
    void announcementOvertakenByANewerOneIsIgnored() {
        offer.announce(announcement(6, "new"));

        assertThat(offer.announce(announcement(5, "old"))).isFalse();

        assertThat(offer.current()).isEqualTo(announcement(6, "new"));
    }

    @Test
    void queryWithTheCurrentRevisionIsAnsweredWithUnchanged() {
        offer.announce(announcement(5, "blog"));

        assertThat(offer.answer(5)).isEqualTo(new WireMessage.Unchanged(5));
        assertThat(offer.answer(4)).isEqualTo(new WireMessage.Announce(announcement(5, "blog")));
    }

    private static MemberDocument announcement(long revision, String text) {
        return new MemberDocument(revision, text);
    }
}
