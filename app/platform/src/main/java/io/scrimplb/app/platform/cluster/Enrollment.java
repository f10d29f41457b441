package io.scrimplb.app.platform.cluster;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.membership.trust.TrustException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The JSON request with which a machine obtains or renews its cluster credential. A new machine authenticates with an
 * invitation or join token, and a renewing machine with its own key.
 *
 * @param role the machine's role
 * @param host the machine's host name
 * @param publicKey the machine's public key
 * @param proof shows that the machine has the matching private key; see {@link MachineKey#proofFor}
 */
@Json.EmptyIfMissing
public record Enrollment(
        Role role, String host, @JsonProperty("key") String publicKey, String proof) {
    private static final int MAX_HOST_CHARS = 64;

    /** @throws IllegalArgumentException if the key is malformed */
    public Enrollment {
        host = machineName(host);
        var unused = MachineKey.idOf(publicKey);
    }

    /** Thrown if a load balancer rejects the request. The one-line message is meant for the operator. */
    public static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1;

        public RefusedException(String message) {
            super(message);
        }

        public byte[] toAnswer() {
            return Json.bytes(new Refusal(getMessage()));
        }
    }

    /**
     * The JSON form of a refusal.
     *
     * @param refused the reason, or null in a successful response
     */
    private record Refusal(@Nullable String refused) {}

    /**
     * The response to a successful enrollment. The member receives either a certificate of its own or the cluster
     * secrets.
     *
     * @param name the member name specified in the invitation, or empty to use the host name
     * @param certificate the member's new certificate; empty if it receives the secrets
     * @param secrets the cluster secrets, ending with the current one; empty if the member receives a certificate
     * @param revoked the IDs of revoked credentials. In a response to a backend, only the credentials of load balancers
     *     are listed
     */
    public record Answer(
            String cluster,
            String name,
            Optional<byte[]> certificate,
            List<ClusterSecret> secrets,
            Set<String> revoked) {
        public byte[] toBytes() {
            return Json.bytes(new AnswerJson(
                    cluster,
                    name,
                    certificate,
                    secrets.stream().map(ClusterSecret::reveal).toList(),
                    revoked));
        }
    }

    /** An {@link Answer} with its secrets in plain text. */
    @Json.EmptyIfMissing
    private record AnswerJson(
            String cluster, String name, Optional<byte[]> certificate, List<String> secrets, Set<String> revoked) {
        Answer toAnswer() throws SecretException {
            return new Answer(cluster, name, certificate, SavedCredential.parseSecrets(secrets), revoked);
        }
    }

    /**
     * Parses an untrusted request.
     *
     * @throws RefusedException if the request is malformed
     */
    public static Enrollment parse(byte[] request) throws RefusedException {
        try {
            return Json.read(request, Enrollment.class);
        } catch (IllegalArgumentException e) {
            throw new RefusedException(
                    "the load balancer cannot read the request; upgrade the older of the two machines");
        }
    }

    /** Sanitizes a name chosen by a member for use in terminals and shell commands. */
    public static String machineName(String host) {
        return host.isEmpty() ? "_" : UntrustedText.identifier(host, MAX_HOST_CHARS);
    }

    /**
     * Sends an enrollment request to one load balancer. May block for several seconds.
     *
     * @throws TrustException if the peer is not a load balancer of this cluster
     */
    static Answer ask(InetSocketAddress address, EnrollmentClient client, Role role, String host, MachineKey key)
            throws IOException, TrustException, RefusedException {
        Enrollment request = new Enrollment(role, host, key.publicKey(), key.proofFor(client.id()));
        JsonNode json = Json.parse(client.ask(address, Json.bytes(request)));
        try {
            String refused = Json.read(json, Refusal.class).refused();
            if (refused != null) {
                throw new RefusedException(UntrustedText.printable(refused));
            }
            return Json.read(json, AnswerJson.class).toAnswer();
        } catch (SecretException | IllegalArgumentException e) {
            throw new IOException("the response is malformed");
        }
    }
}
