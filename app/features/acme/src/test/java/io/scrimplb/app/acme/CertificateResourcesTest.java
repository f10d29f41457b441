package io.scrimplb.app.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.order.RenewalReply;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import org.junit.jupiter.api.Test;

final class CertificateResourcesTest {
    private static Reply reply(RenewalReply.Outcome outcome) {
        return CertificateResources.reply("a.example.com", new RenewalReply(outcome, "the reason"));
    }

    @Test
    void onlyAnAcceptedRenewalIsAChange() {
        assertThat(reply(RenewalReply.Outcome.ACCEPTED).changes())
                .containsExactly(Change.of(Change.Kind.CERTIFICATE, "New certificate for a.example.com", "requested"));
        assertThat(reply(RenewalReply.Outcome.REFUSED).changes()).isEmpty();
        assertThat(reply(RenewalReply.Outcome.UNKNOWN).changes()).isEmpty();
    }
}
