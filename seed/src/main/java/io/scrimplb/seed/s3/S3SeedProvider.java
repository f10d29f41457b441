package io.scrimplb.seed.s3;

import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.seed.Environment;
import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.SeedConfigException;
import io.scrimplb.seed.SeedConflictException;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedSet;
import io.scrimplb.seed.SeedSnapshot;
import io.scrimplb.seed.SeedStore;
import io.scrimplb.seed.SeedVersion;
import io.scrimplb.seed.s3.CredentialsChain.Credentials;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the seed list in S3 or a compatible service. Writes are conditional on the ETag, so that concurrent changes
 * are not overwritten.
 *
 * <p>If the service does not support conditional writes (status 501), plain writes are used instead. A race can then
 * drop a load balancer from the list until its next update.
 */
public final class S3SeedProvider implements SeedStore {
    private static final Logger log = LoggerFactory.getLogger(S3SeedProvider.class);
    private static final byte[] NO_BODY = {};

    private final S3Location where;
    private final CredentialsChain.Source credentials;
    private final BoundedHttpClient http;
    private final S3Requests requests;
    private volatile boolean conditional = true;

    S3SeedProvider(S3Location where, CredentialsChain.Source credentials, BoundedHttpClient http) {
        this.where = where;
        this.credentials = credentials;
        this.http = http;
        this.requests = new S3Requests(where.region());
    }

    /**
     * Creates the provider from the keys {@code bucket}, {@code region}, {@code key}, {@code endpoint} and {@code
     * path-style}.
     */
    public static SeedProvider create(ProviderConfig config) throws SeedConfigException {
        return new S3SeedProvider(
                S3Location.from(config, Environment.system()),
                new CredentialsChain(Environment.system())::find,
                BoundedHttpClient.remote());
    }

    @Override
    public String type() {
        return "s3";
    }

    @Override
    public String location() {
        return where.toString();
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public SeedSnapshot read() throws SeedException {
        Credentials as = resolve();
        BoundedHttpClient.Reply reply = send("GET", Map.of(), NO_BODY, as);
        if (reply.status() == 404 && !S3Failures.code(reply).equals("NoSuchBucket")) {
            return SeedSnapshot.absent();
        }
        if (reply.status() != 200) {
            throw S3Failures.of("reading", where, as.from(), reply);
        }
        SeedVersion version =
                reply.header("ETag").<SeedVersion>map(SeedVersion.Tagged::new).orElseGet(SeedVersion.Untagged::new);
        return SeedSnapshot.parse(reply.body(), version, location());
    }

    @Override
    public void write(SeedSet seeds, SeedVersion version) throws SeedException {
        byte[] body = seeds.toJson();
        Credentials as = resolve();
        BoundedHttpClient.Reply reply = put(body, conditional ? version : new SeedVersion.Untagged(), as);
        if (reply.status() == 501 && conditional && !(version instanceof SeedVersion.Untagged)) {
            BoundedHttpClient.Reply plain = put(body, new SeedVersion.Untagged(), as);
            if (plain.status() / 100 == 2) {
                conditional = false;
                log.warn(
                        "the storage service for {} does not support conditional writes, so load"
                                + " balancers that publish their addresses at the same time might overwrite each"
                                + " other's entries",
                        where);
            }
            reply = plain;
        }
        if (reply.status() == 412
                && version instanceof SeedVersion.Tagged tagged
                && tagged.tag().startsWith("\"")) {
            // Retry without the quotes around the ETag. DigitalOcean Spaces sends a quoted ETag, but accepts only the
            // unquoted value in If-Match.
            BoundedHttpClient.Reply bare =
                    put(body, new SeedVersion.Tagged(tagged.tag().replace("\"", "")), as);
            if (bare.status() / 100 == 2) {
                return;
            }
        }
        // Treat NoSuchKey as a conflict too, because it means that the object was deleted after we read it.
        boolean gone = reply.status() == 404 && S3Failures.code(reply).equals("NoSuchKey");
        if (reply.status() == 412 || reply.status() == 409 || gone) {
            throw new SeedConflictException("another member changed " + where + " at the same time");
        }
        if (reply.status() / 100 != 2) {
            throw S3Failures.of("writing", where, as.from(), reply);
        }
    }

    private BoundedHttpClient.Reply put(byte[] body, SeedVersion version, Credentials as) throws SeedException {
        Map<String, String> headers = new LinkedHashMap<>(version.conditions());
        headers.put("Content-Type", "application/json");

        return send("PUT", headers, body, as);
    }

    private BoundedHttpClient.Reply send(String method, Map<String, String> headers, byte[] body, Credentials as)
            throws SeedException {
        try {
            return http.send(requests.signed(method, where.object(), headers, body, as.identity()));
        } catch (IOException e) {
            throw new SeedException(
                    where + " at " + where.object().getRawAuthority() + " cannot be reached: " + e.getMessage(), e);
        }
    }

    private Credentials resolve() throws SeedException {
        try {
            return credentials.find();
        } catch (SeedException e) {
            throw new SeedException("no credentials for " + where + ": " + e.getMessage(), e);
        }
    }
}
