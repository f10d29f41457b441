package io.scrimplb.app.acme.wildcard;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.acme.wildcard.WildcardResources.Account;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.roles.balancer.ExportedTable;
import io.scrimplb.io.Json;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Exports the wildcards. A token that is left out is kept, but never for another provider. Thread-safe. */
final class ExportedWildcards implements ExportedTable {
    private final Wildcards wildcards;

    ExportedWildcards(Wildcards wildcards) {
        this.wildcards = wildcards;
    }

    @Override
    public String name() {
        return "wildcards";
    }

    @Override
    public String description() {
        return "Wildcard certificates, and the DNS providers that prove them.";
    }

    @Override
    public JsonNode export(boolean withSecrets) {
        var section = Json.object();
        for (Wildcard wildcard : wildcards.all()) {
            String token = withSecrets ? wildcard.secret() : QuotedText.MASK;
            section.set(wildcard.name(), new Account(wildcard.provider(), token).toJson());
        }
        return section;
    }

    @Override
    public Map<String, JsonNode> entries() {
        Map<String, JsonNode> entries = new TreeMap<>();
        export(true).forEachEntry(entries::put);
        return entries;
    }

    @Override
    public Map<String, JsonNode> read(ConfigNode section, ProblemList problems, List<String> risks) {
        Map<String, JsonNode> wanted = new TreeMap<>();
        if (!(section instanceof ConfigNode.Mapping mapping)
                || mapping.entries().size() > NamedSecrets.MAX_ENTRIES) {
            problems.add(
                    section.origin(),
                    name(),
                    "must have at most " + NamedSecrets.MAX_ENTRIES + " names, each with 'provider' and 'token'");
            return wanted;
        }
        mapping.entries().forEach((written, entry) -> {
            try {
                String name = NetworkTypes.WILDCARD.parse(written);
                account(name, entry.value())
                        .ifPresentOrElse(
                                account -> wanted.put(name, account.toJson()),
                                () -> risks.add("the wildcard " + name + " is skipped, because the file lacks its"
                                        + " token. Until you set it up in the console, each of its domains gets a"
                                        + " certificate of its own, which makes the domain's name public"));
            } catch (BadValueException e) {
                problems.add(entry.keyOrigin(), name() + "." + QuotedText.line(written), e.reason());
            }
        });
        return wanted;
    }

    /** Returns empty if neither the file nor this cluster has a token. */
    private Optional<Account> account(String name, ConfigNode written) throws BadValueException {
        if (CertificateNames.isLocal(name)) {
            throw new BadValueException("is a local name, which gets its certificates from the local CA");
        }
        Account account = WildcardResources.parse(ConfigJson.toJson(written).toString())
                .orElseThrow(() -> new BadValueException("is not valid: " + WildcardResources.ACCOUNT_RULE));
        if (!account.token().equals(QuotedText.MASK)) {
            return Optional.of(account);
        }
        Optional<Wildcard> present = wildcards.find(name);
        if (present.isPresent() && present.get().provider() != account.provider()) {
            throw new BadValueException("has another provider here; write the token for the new provider");
        }
        return present.map(wildcard -> new Account(wildcard.provider(), wildcard.secret()));
    }

    @Override
    public CompletableFuture<Replication> write(Map<String, Optional<JsonNode>> changes, String author) {
        Map<String, Account> accounts = new HashMap<>();
        changes.forEach((name, entry) -> entry.flatMap(account -> WildcardResources.parse(account.toString()))
                .or(() -> wildcards.find(name).map(removed -> new Account(removed.provider(), "")))
                .ifPresent(account -> accounts.put(name, account)));
        return wildcards.put(accounts);
    }
}
