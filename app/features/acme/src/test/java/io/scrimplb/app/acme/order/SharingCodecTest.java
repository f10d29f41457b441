package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.certificates.SealedBox;
import io.scrimplb.app.platform.peers.Codec;
import java.io.IOException;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class SharingCodecTest {
    private static final String CHALLENGE = "'host':'a.example.com','token':'t','content':'t.x'";

    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        assertUnchanged(CertificateSharing.HELLO.requests(), "{'authority':'ca','key':'k','addresses':['10.0.0.1']}");
        assertUnchanged(
                CertificateTable.DEFINITION.codec(),
                "{'kind':'certificate','host':'a.example.com','version':7,'text':'s'}\n");
        assertUnchanged(
                CertificateSharing.SHOW.requests(),
                "{'revision':9,'challenges':[{'type':'http'," + CHALLENGE
                        + "},{'type':'alpn','host':'a.example.com','digest':'" + "A".repeat(43) + "='}]}");
        assertUnchanged(CertificateSharing.CHECK.requests(), "{'port':80,'challenge':{" + CHALLENGE + "}}");
        assertUnchanged(CertificateSharing.CHECK.answers(), "{'outcome':'nobody','detail':'timeout'}");
    }

    @Test
    void theLongestHelloIsWithinTheSizeLimit() throws IOException {
        Set<InetAddress> addresses = new HashSet<>();
        for (int i = 1000; i < 2000; i++) {
            addresses.add(InetAddress.getByName("2001:db8:ffff:ffff:ffff:ffff:ffff:" + i));
        }
        var hello = new CertificateSharing.Hello("a".repeat(300), new SealedBox().publicKey(), addresses);
        var codec = CertificateSharing.HELLO.requests();

        String text = codec.encoder().apply(hello);

        assertThat(text).hasSizeLessThanOrEqualTo(CertificateSharing.HELLO.maxChars());
        assertThat(decode(codec, text)).isEqualTo(hello);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.example.com/admin?", "10.0.0.1"})
    void aRequestToFetchAnythingButAHostNameIsRefused(String host) {
        String text = "{'port':80,'challenge':{" + CHALLENGE.replace("a.example.com", host) + "}}";
        assertThatThrownBy(() -> decode(CertificateSharing.CHECK.requests(), text))
                .hasMessageContaining("not a host name");
    }

    private static <M> M decode(Codec<M> codec, String text) throws IOException {
        return codec.decoder().decode(text.replace('\'', '"'));
    }

    private static <M> void assertUnchanged(Codec<M> codec, String text) throws IOException {
        assertThat(codec.encoder().apply(decode(codec, text))).isEqualTo(text.replace('\'', '"'));
    }
}
