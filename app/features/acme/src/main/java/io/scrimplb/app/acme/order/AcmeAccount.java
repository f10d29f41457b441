package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.platform.certificates.PrivateKeys;
import io.scrimplb.io.Json;
import io.scrimplb.io.Sha256;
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

    @Json.EpochMillis
    @Json.EmptyIfMissing
    private record Stored(
            String location,
            Instant created,
            @JsonProperty("public") byte[] publicKey,
            @JsonProperty("private") byte[] privateKey) {}

    private byte[] fingerprint() {
        return Sha256.hash(pair.getPublic().getEncoded());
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
        return Json.text(new Stored(
                location.toString(),
                created,
                pair.getPublic().getEncoded(),
                pair.getPrivate().getEncoded()));
    }

    /**
     * @throws GeneralSecurityException if the text is not a valid account; the message never contains any of the text
     */
    static AcmeAccount read(String text) throws GeneralSecurityException {
        try {
            Stored stored = Json.read(text, Stored.class);
            KeyFactory factory = KeyFactory.getInstance("EC");
            KeyPair pair = new KeyPair(
                    factory.generatePublic(new X509EncodedKeySpec(stored.publicKey())),
                    factory.generatePrivate(new PKCS8EncodedKeySpec(stored.privateKey())));
            if (!PrivateKeys.belongTogether(pair.getPrivate(), pair.getPublic())) {
                throw new GeneralSecurityException("the public and private keys of the account do not match");
            }
            return new AcmeAccount(URI.create(stored.location()).toURL(), pair, stored.created());
        } catch (MalformedURLException | RuntimeException e) {
            throw new GeneralSecurityException("it does not contain a valid account");
        }
    }

    @Override
    public String toString() {
        return "AcmeAccount[" + location + "]";
    }
}
