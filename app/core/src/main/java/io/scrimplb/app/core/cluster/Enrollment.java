package io.scrimplb.app.core.cluster;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.seed.io.JsonBindingException;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The messages with which a machine gets a credential from a load balancer, or renews it. Both are JSON.
 *
 * @param role that the machine runs in
 * @param host its host name
 * @param publicKey of the machine, if it shows an invitation or a join token; else the key that it shows
 * @param proof that it has this key, as {@link MachineKey#proofFor} the key that it shows
 */
public record Enrollment(
        Role role, String host, @JsonProperty("key") String publicKey, String proof) {
    private static final int MAX_HOST_CHARS = 64;

    /** @throws IllegalArgumentException if the key is malformed */
    public Enrollment {
        host = printable(host);
        var unused = MachineKey.idOf(publicKey);
    }

    /** A load balancer has answered, and says no. The message is one line for the operator. */
    public static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1;

        public RefusedException(String message) {
            super(message);
        }

        public byte[] toAnswer() {
            return bytes(new Refusal(getMessage()));
        }
    }

    /** @param refused the reason; null if the answer is not a refusal */
    private record Refusal(@Nullable String refused) {}

    /**
     * What a machine gets.
     *
     * @param name from its invitation; empty for its host name
     * @param certificate for {@link JoinToken#of}; empty for a holder of the secret
     * @param secrets the present one last; empty for a backend with a token
     * @param revoked ids that the machine has to refuse from now on: all for a load balancer, those of load balancers for a backend
     */
    public record Answer(
            String cluster,
            String name,
            Optional<byte[]> certificate,
            List<ClusterSecret> secrets,
            Set<String> revoked) {

        public byte[] toBytes() {
            return bytes(this);
        }
    }

    /** @throws RefusedException if the request of a stranger is malformed */
    public static Enrollment parse(byte[] request) throws RefusedException {
        try {
            return SavedCredential.BINDING.fromTree(new JsonTrees().readTree(request), Enrollment.class);
        } catch (IOException | IllegalArgumentException e) {
            throw new RefusedException(
                    "the load balancer cannot read the request; upgrade the older of the two machines");
        }
    }

    /** A name that a member has chosen, safe for terminals and commands. */
    public static String printable(String host) {
        String safe = host.replaceAll("[^A-Za-z0-9._-]", "_");
        return safe.isEmpty() ? "_" : safe.substring(0, Math.min(safe.length(), MAX_HOST_CHARS));
    }

    /**
     * Asks one load balancer. Blocks for some seconds.
     *
     * @throws TrustException if something else answers there
     */
    static Answer ask(InetSocketAddress address, EnrollmentClient client, Role role, String host, MachineKey key)
            throws IOException, TrustException, RefusedException {
        Enrollment request = new Enrollment(role, host, key.publicKey(), key.proofFor(client.id()));
        JsonNode json = new JsonTrees().readTree(client.ask(address, bytes(request)));
        try {
            String refused =
                    SavedCredential.BINDING.fromTree(json, Refusal.class).refused();
            if (refused != null) {
                throw new RefusedException(QuotedText.printable(refused));
            }
            return SavedCredential.BINDING.fromTree(json, Answer.class);
        } catch (JsonBindingException e) {
            throw new IOException("the response is malformed");
        }
    }

    private static byte[] bytes(Record message) {
        return SavedCredential.BINDING.toText(message).getBytes(StandardCharsets.UTF_8);
    }
}
