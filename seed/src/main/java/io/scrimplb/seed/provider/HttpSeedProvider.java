package io.scrimplb.seed.provider;

import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.SeedConfigException;
import io.scrimplb.seed.SeedConflictException;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedSet;
import io.scrimplb.seed.SeedSnapshot;
import io.scrimplb.seed.SeedStore;
import io.scrimplb.seed.SeedVersion;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.Optional;

/**
 * Reads the seed object from a URL with GET, and writes it with PUT if the configuration allows that. Writes are
 * conditional on the ETag. If the server sends no ETag, the last writer wins.
 */
final class HttpSeedProvider implements SeedStore {
    private final URI url;
    private final Optional<String> token;
    private final boolean writable;
    private final BoundedHttpClient http;

    /**
     * Creates a provider.
     *
     * @param token the token to send as {@code Authorization: Bearer}
     * @param writable whether load balancers may publish their address with PUT
     */
    HttpSeedProvider(URI url, Optional<String> token, boolean writable, BoundedHttpClient http) {
        this.url = url;
        this.token = token;
        this.writable = writable;
        this.http = http;
    }

    /** Creates the provider from the keys {@code url}, {@code token} and {@code writable}. */
    static SeedProvider create(ProviderConfig config) throws SeedConfigException {
        URI url = config.optionalHttpUrl("url").orElseThrow(() -> new SeedConfigException("provider http needs 'url'"));
        Optional<String> token = config.optionalText("token");
        if (token.isPresent() && !token.get().matches("[!-~]+")) {
            throw new SeedConfigException(
                    "'token' has a character that an HTTP header must not contain: use printable ASCII");
        }
        return new HttpSeedProvider(url, token, config.bool("writable", false), BoundedHttpClient.remote());
    }

    @Override
    public String type() {
        return "http";
    }

    /** Returns the URL without its query, which may contain a secret. */
    @Override
    public String location() {
        String text = url.toString();
        int query = text.indexOf('?');
        return query < 0 ? text : text.substring(0, query);
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public Optional<SeedStore> store() {
        return writable ? Optional.of(this) : Optional.empty();
    }

    @Override
    public SeedSnapshot read() throws SeedException {
        BoundedHttpClient.Reply reply = send("GET", request().GET());
        if (reply.status() == 404) {
            return SeedSnapshot.absent();
        }
        if (reply.status() != 200 && reply.status() != 204) {
            throw refused("GET", reply);
        }
        // Ignore a weak ETag. It never satisfies If-Match (RFC 9110, 13.1.1), so every write would fail with a
        // conflict.
        SeedVersion version = reply.header("ETag")
                .filter(tag -> !tag.startsWith("W/"))
                .<SeedVersion>map(SeedVersion.Tagged::new)
                .orElseGet(SeedVersion.Untagged::new);
        return SeedSnapshot.parse(reply.body(), version, location());
    }

    @Override
    public void write(SeedSet seeds, SeedVersion version) throws SeedException {
        HttpRequest.Builder request = request()
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofByteArray(seeds.toJson()));
        version.conditions().forEach(request::header);
        BoundedHttpClient.Reply reply = send("PUT", request);
        if (reply.status() == 412 || reply.status() == 409) {
            throw new SeedConflictException("another member changed " + location() + " at the same time");
        }
        if (reply.status() / 100 != 2) {
            throw refused("PUT", reply);
        }
    }

    private HttpRequest.Builder request() {
        HttpRequest.Builder request = HttpRequest.newBuilder(url).header("Accept", "application/json");
        token.ifPresent(secret -> request.header("Authorization", "Bearer " + secret));
        return request;
    }

    private BoundedHttpClient.Reply send(String method, HttpRequest.Builder request) throws SeedException {
        try {
            return http.send(request.build());
        } catch (IOException e) {
            throw new SeedException(method + " " + location() + ": " + e.getMessage(), e);
        }
    }

    private SeedException refused(String method, BoundedHttpClient.Reply reply) {
        String advice = switch (reply.status()) {
            case 401, 403 -> ": check provider-config.token";
            case 301, 302, 303, 307, 308 ->
                ": the server redirects to "
                        + reply.header("Location").orElse("another address")
                        + "; set provider-config.url to the final address";
            case 405, 501 -> ": the server does not support " + method + "; set provider-config.writable to false";
            default -> "";
        };
        return new SeedException(method + " " + location() + " returned status " + reply.status() + advice);
    }
}
