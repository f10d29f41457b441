package io.scrimplb.app.core.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The messages with which a machine gets a credential from a load balancer, or renews it. Both are JSON.
 *
 * @param role that the machine runs in
 * @param host its host name
 * @param publicKey of the machine, if it shows an invitation or a join token; else the key that it shows
 * @param proof that it has this key, as {@link MachineKey#proofFor} the key that it shows
 */
public record Enrollment(Role role, String host, String publicKey, String proof) {
    private static final int MAX_HOST_CHARS = 64;

    /** A load balancer has answered, and says no. The message is one line for the operator. */
    public static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1;

        public RefusedException(String message) {
            super(message);
        }

        public byte[] toAnswer() {
            return bytes(JsonNodeFactory.instance.objectNode().put("refused", getMessage()));
        }
    }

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
            ObjectNode json = JsonNodeFactory.instance.objectNode().put("cluster", cluster);
            json.put("name", name);
            certificate.ifPresent(bytes -> json.put("certificate", bytes));
            secrets.stream().map(ClusterSecret::reveal).forEach(json.putArray("secrets")::add);
            revoked.forEach(json.putArray("revoked")::add);
            return bytes(json);
        }
    }

    /** @throws RefusedException if the request of a stranger is malformed */
    public static Enrollment parse(byte[] request) throws RefusedException {
        try {
            JsonNode json = new JsonTrees().readTree(request);
            String key = json.path("key").asText();
            var unused = MachineKey.idOf(key);
            return new Enrollment(
                    Role.valueOf(json.path("role").asText()),
                    printable(json.path("host").asText()),
                    key,
                    json.path("proof").asText());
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
        ObjectNode request = JsonNodeFactory.instance.objectNode().put("role", role.name());
        request.put("host", printable(host)).put("key", key.publicKey()).put("proof", key.proofFor(client.id()));
        JsonNode json = new JsonTrees().readTree(client.ask(address, bytes(request)));
        if (json.has("refused")) {
            throw new RefusedException(QuotedText.printable(json.path("refused").asText()));
        }
        Set<String> revoked = new HashSet<>();
        json.path("revoked").forEach(id -> revoked.add(id.asText()));
        try {
            return new Answer(
                    json.path("cluster").asText(),
                    json.path("name").asText(),
                    Optional.ofNullable(json.path("certificate").binaryValue()),
                    SavedCredential.secrets(json),
                    revoked);
        } catch (SecretException e) {
            throw new IOException("the answer is malformed");
        }
    }

    private static byte[] bytes(JsonNode json) {
        return new JsonTrees().text(json).getBytes(StandardCharsets.UTF_8);
    }
}
