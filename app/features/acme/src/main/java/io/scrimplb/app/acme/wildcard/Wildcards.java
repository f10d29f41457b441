package io.scrimplb.app.acme.wildcard;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.acme.order.AcmeProblem;
import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.acme.wildcard.WildcardResources.Account;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.dnsprovider.Delegation;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import io.scrimplb.app.platform.dnsprovider.TxtStore;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.ExportedTable;
import io.scrimplb.app.roles.balancer.OwnNameServers;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Knows the wildcards of the configuration file and of the API. Saves the latter, and shares them with the other load balancers. Nothing is started until there is a wildcard. Thread-safe. */
public final class Wildcards implements Feature, BalancerExtension {
    static final String NO_NAME_SERVER =
            "this build has no name server, so the 'built-in' DNS provider is not available; choose another provider";

    private static final Logger log = LoggerFactory.getLogger(Wildcards.class);

    private final BalancerCore balancer;
    private final NamedSecrets<Wildcard> table;
    private List<String> delegated = List.of();

    public Wildcards(BalancerCore balancer) {
        this.balancer = balancer;
        this.table = new NamedSecrets<>(balancer, "wildcards", Wildcard.class);
    }

    /** Sets a listener for changes. It must not block. */
    public void onChange(Runnable changed) {
        table.onChange(() -> {
            followDelegated();
            changed.run();
        });
    }

    /** Returns the names, such as {@code *.example.com}. Does not block. */
    public List<String> names() {
        return Stream.of(
                        configured().wildcards().stream(),
                        configured().delegatedWildcards().stream(),
                        all().stream().map(Wildcard::name))
                .flatMap(names -> names)
                .distinct()
                .toList();
    }

    private AcmeConfig configured() {
        return AcmeConfig.of(balancer.config().acmeSettings());
    }

    /** Returns whether an NS record is to delegate this wildcard's challenges to the built-in name server. Does not block. */
    public boolean isDelegated(String name) {
        return find(name)
                .map(wildcard -> wildcard.provider() == Provider.BUILT_IN)
                .orElseGet(() -> configured().delegatedWildcards().contains(name));
    }

    boolean hasNameServer() {
        return balancer.find(OwnNameServers.class).isPresent();
    }

    /** Returns whether an application has the port on which delegated challenges would be answered. */
    boolean lacksPort() {
        return balancer.find(OwnNameServers.class)
                .filter(OwnNameServers::isDisplacedByApplication)
                .isPresent();
    }

    private List<Problem> problems() {
        if (!lacksPort()) {
            return List.of();
        }
        return names().stream()
                .filter(this::isDelegated)
                .map(name -> AcmeProblem.WILDCARD_PORT_USED_BY_APPLICATION.about(name))
                .toList();
    }

    /** Returns the challenge records of the cluster's own name servers. */
    public TxtStore challenges() {
        return balancer.find(OwnNameServers.class)
                .orElseThrow(() -> new IllegalStateException(NO_NAME_SERVER))
                .challenges();
    }

    Delegation delegation() {
        return Delegation.of(configured().resolvers(), this::challenges);
    }

    /** Keeps port 53 open while a wildcard needs it. */
    private synchronized void followDelegated() {
        List<String> now = names().stream().filter(this::isDelegated).toList();
        for (String name : now) {
            if (!delegated.contains(name)) {
                log.info("the certificate for {} needs the DNS record '{}'", name, Delegation.recordFor(name));
            }
        }
        if (!now.isEmpty() || !delegated.isEmpty()) {
            balancer.find(OwnNameServers.class)
                    .ifPresent(servers -> servers.answerChallengesAt(
                            now.isEmpty()
                                    ? List.of()
                                    : balancer.config()
                                            .listenAddresses()
                                            .orElse(balancer.listen().address())));
        }
        delegated = now;
    }

    @Override
    public void settingsAdopted() {
        followDelegated();
    }

    @Override
    public void reloaded(LoadedConfig fresh) {
        followDelegated();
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
        followDelegated();
        context.addProblems(this::problems);
        context.addResources(new WildcardResources(this).resources());
    }

    @Override
    public void close() {
        table.close();
    }
}
