package io.scrimplb.app.acme.wildcard;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.dnsprovider.Delegation;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.Json;
import io.scrimplb.io.KebabCase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code /api/v1/wildcards}. No response or log line contains a token. Thread-safe. */
final class WildcardResources {
    private static final String PATH = "/api/v1/wildcards";
    private static final Pattern TOKEN = Pattern.compile("[!-~]{1,1000}");
    private static final int REPLY_SECONDS = 9;
    private static final Logger log = LoggerFactory.getLogger(WildcardResources.class);

    static final String ACCOUNT_RULE =
            "the provider must be built-in, or else cloudflare, digitalocean or hetzner with a token of one word";

    record Account(Provider provider, String token) {
        JsonNode toJson() {
            return Json.tree(
                    new WrittenAccount(provider, Optional.of(token).filter(any -> provider != Provider.BUILT_IN)));
        }
    }

    private record WrittenAccount(Provider provider, Optional<String> token) {}

    /** @param record the NS record to create, as in a zone file */
    record Checked(String record, Delegation.State state, String message) {}

    record Listed(String name, Provider provider) {}

    record Listing(List<Listed> wildcards) {}

    private final Wildcards wildcards;

    WildcardResources(Wildcards wildcards) {
        this.wildcards = wildcards;
    }

    List<Resource> resources() {
        return List.of(
                new Resource("GET", PATH, Access.READ, request -> list()),
                new Resource("GET", PATH + "/{name}/delegation", Access.OPERATE, this::check),
                new Resource("PUT", PATH + "/{name}", Access.OPERATE, this::put),
                new Resource("DELETE", PATH + "/{name}", Access.OPERATE, this::remove));
    }

    private Reply list() {
        return Reply.jsonLine(
                200,
                new Listing(wildcards.all().stream()
                        .map(wildcard -> new Listed(wildcard.name(), wildcard.provider()))
                        .toList()));
    }

    private Reply check(AdminRequest request) throws RequestRefusedException {
        String name = name(request);
        if (!wildcards.isDelegated(name) || !wildcards.hasNameServer()) {
            return Reply.text(404, "there is no such wildcard that uses the built-in name server");
        }
        if (wildcards.lacksPort()) {
            return Reply.jsonLine(
                    200,
                    new Checked(
                            Delegation.recordFor(name),
                            Delegation.State.UNREACHABLE,
                            "one of your applications listens on port 53; use your DNS provider's token instead"));
        }
        var silence = new Delegation.Finding(
                Delegation.State.UNKNOWN, "no answer arrives through the NS record; " + Delegation.portAdvice());
        Delegation.Finding finding = Worker.callOnce(
                        "wildcard-check", () -> wildcards.delegation().check(name))
                .completeOnTimeout(silence, REPLY_SECONDS, TimeUnit.SECONDS)
                .join();
        return Reply.jsonLine(200, new Checked(Delegation.recordFor(name), finding.state(), finding.message()));
    }

    private Reply put(AdminRequest request) throws RequestRefusedException {
        String name = name(request);
        Account account = parse(request.text()).orElseThrow(() -> new RequestRefusedException(422, ACCOUNT_RULE));
        if (CertificateNames.isLocal(name)) {
            return Reply.text(422, name + " is a local name, which gets its certificates from the local CA");
        }
        if (account.provider() == Provider.BUILT_IN && !wildcards.hasNameServer()) {
            return Reply.text(422, Wildcards.NO_NAME_SERVER);
        }
        if (wildcards.find(name).isEmpty() && wildcards.all().size() >= NamedSecrets.MAX_ENTRIES) {
            return Reply.text(409, "there are already " + NamedSecrets.MAX_ENTRIES + " wildcards; remove one first");
        }
        return save(request, name, account);
    }

    private Reply remove(AdminRequest request) throws RequestRefusedException {
        return wildcards
                .find(name(request))
                .map(wildcard -> save(request, wildcard.name(), new Account(wildcard.provider(), "")))
                .orElse(Reply.text(
                        404, "there is no such wildcard; those in the configuration file are changed there"));
    }

    private Reply save(AdminRequest request, String name, Account account) {
        if (request.isDryRun()) {
            return Reply.text(200, "valid; nothing was changed");
        }
        log.info(
                "{} {} the wildcard {}",
                request.caller().name(),
                account.token().isEmpty() ? "removes" : "sets up",
                name);
        boolean isRepeated = wildcards
                .find(name)
                .map(known -> new Account(known.provider(), known.secret()))
                .equals(Optional.of(account));
        return wildcards
                .put(Map.of(name, account))
                .thenApply(saved -> ReplicatedReply.text(saved, saved.message()))
                .completeOnTimeout(
                        Reply.text(503, "the change has not been saved yet; try again"),
                        REPLY_SECONDS,
                        TimeUnit.SECONDS)
                .join()
                .withChangeIf(!isRepeated, change(name, account));
    }

    private static Change change(String name, Account account) {
        String subject = "Wildcard " + name;
        return account.token().isEmpty()
                ? Change.of(Change.Kind.CERTIFICATE, subject, "removed")
                : Change.of(Change.Kind.CERTIFICATE, subject, "set up")
                        .withDetail("with " + KebabCase.of(account.provider()));
    }

    private static String name(AdminRequest request) throws RequestRefusedException {
        try {
            return NetworkTypes.WILDCARD.parse(request.variable("name"));
        } catch (BadValueException bad) {
            throw new RequestRefusedException(422, "the name " + bad.reason());
        }
    }

    /** Returns empty unless the JSON follows the {@link #ACCOUNT_RULE}. */
    static Optional<Account> parse(String json) {
        try {
            WrittenAccount written = Json.read(json, WrittenAccount.class);
            if (written.provider() == Provider.BUILT_IN) {
                return Optional.of(new Account(Provider.BUILT_IN, Wildcard.NO_TOKEN));
            }
            return written.token()
                    .filter(token -> TOKEN.matcher(token).matches())
                    .filter(token -> DnsProviderSchema.withToken(written.provider(), Optional.empty(), token)
                            .isPresent())
                    .map(token -> new Account(written.provider(), token));
        } catch (IllegalArgumentException e) {
            // The parser's message could quote the token.
            return Optional.empty();
        }
    }
}
