package io.scrimplb.app.acme.wildcard;

import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.acme.wildcard.WildcardResources.Account;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.ExportedTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Saves the wildcards, and shares them with the other load balancers. Nothing is started until there is a wildcard. Thread-safe. */
public final class Wildcards implements Feature, BalancerExtension {
    private final NamedSecrets<Wildcard> table;

    public Wildcards(BalancerCore balancer) {
        this.table = new NamedSecrets<>(balancer, "wildcards", Wildcard.class);
    }

    /** Sets a listener for changes. It must not block. */
    public void onChange(Runnable changed) {
        table.onChange(changed);
    }

    /** Returns the names, such as {@code *.example.com}. Does not block. */
    public List<String> names() {
        return all().stream().map(Wildcard::name).toList();
    }

    /** Returns the DNS provider for exactly this wildcard. Does not block. */
    public Optional<DnsProvider> providerOf(String name) {
        return find(name).flatMap(Wildcard::account);
    }

    Optional<Wildcard> find(String name) {
        return table.find(name);
    }

    List<Wildcard> all() {
        return table.all();
    }

    /** Replaces wildcards on all load balancers, and removes those whose token is empty. */
    CompletableFuture<Replication> put(Map<String, Account> accounts) {
        return table.put(stamp -> accounts.entrySet().stream()
                .map(entry -> new Wildcard(
                        entry.getKey(),
                        entry.getValue().provider(),
                        entry.getValue().token(),
                        stamp))
                .toList());
    }

    @Override
    public List<ExportedTable> exportedTables() {
        return List.of(new ExportedWildcards(this));
    }

    @Override
    public void open(FeatureContext context) {
        table.open();
        context.addResources(new WildcardResources(this).resources());
    }

    @Override
    public void close() {
        table.close();
    }
}
