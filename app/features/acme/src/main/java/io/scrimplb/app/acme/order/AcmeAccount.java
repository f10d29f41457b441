package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.certificates.PrivateKeys;
import io.scrimplb.io.Json;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;

/**
 * The ACME account, which the whole cluster shares. {@link #toString} omits the key.
 *
 * @param location the account's URL at the CA
 */
record AcmeAccount(URL location, KeyPair pair, Instant created) {
    /**
     * Ranks older accounts higher. If a network partition leaves the cluster with two ACME accounts, the older account
     * is kept.
     */
    static final Comparator<AcmeAccount> BETTER = Comparator.comparing(AcmeAccount::created)
            .reversed()
            .thenComparing(AcmeAccount::fingerprint, Arrays::compareUnsigned);

    private byte[] fingerprint() {
        return JdkCrypto.sha256(pair.getPublic().getEncoded());
    }

    /**
     * Returns the ID by which load balancers refer to this account, which is a prefix of the SHA-256 hash of its public
     * key.
     */
    String shortName() {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(Arrays.copyOf(fingerprint(), IssuedCertificate.SHORT_BYTES));
    }

    String json() {
        ObjectNode json = Json.object();
        json.put("location", location.toString());
        json.put("created", created.toEpochMilli());
        json.put("public", Base64.getEncoder().encodeToString(pair.getPublic().getEncoded()));
        json.put("private", Base64.getEncoder().encodeToString(pair.getPrivate().getEncoded()));
        return Json.text(json);
    }

    /**
     * @throws GeneralSecurityException if the text is not a valid account; the message never contains any of the text
     */
    static AcmeAccount read(String text) throws GeneralSecurityException {
        try {
            JsonNode json = Json.parse(text);
            KeyFactory factory = KeyFactory.getInstance("EC");
            KeyPair pair = new KeyPair(
                    factory.generatePublic(new X509EncodedKeySpec(bytes(json, "public"))),
                    factory.generatePrivate(new PKCS8EncodedKeySpec(bytes(json, "private"))));
            if (!PrivateKeys.belongTogether(pair.getPrivate(), pair.getPublic())) {
                throw new GeneralSecurityException("the public and private keys of the account do not match");
            }
            return new AcmeAccount(
                    URI.create(json.path("location").asText()).toURL(),
                    pair,
                    Instant.ofEpochMilli(json.path("created").asLong()));
        } catch (JsonProcessingException | MalformedURLException | RuntimeException e) {
            throw new GeneralSecurityException("it does not contain a valid account");
        }
    }

    private static byte[] bytes(JsonNode json, String field) {
        return Base64.getDecoder().decode(json.path(field).asText());
    }

    @Override
    public String toString() {
        return "AcmeAccount[" + location + "]";
    }
}
