package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.orchestrator.actuator.Actuator;
import io.scrimplb.app.fleet.orchestrator.actuator.Actuator.OrderRejectedException;
import io.scrimplb.app.fleet.orchestrator.actuator.MachineOrder;
import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Creates and removes machines at the configured providers, as decided by the {@link ScalingController}. Thread-safe.
 */
final class Providers {
    /** Maximum number of load balancer addresses passed to a new machine. */
    private static final int MAX_SEEDS = 5;

    private static final List<PortRange> ANY_PORT = List.of(new PortRange(1, 65_535));

    private final OrchestratorConfig config;
    private final Optional<ClusterSecret> secret;
    private final OrchestratorContext.Credentials credentials;
    private final Path directory;

    /** @param directory where machines that run as local processes keep their state */
    Providers(
            OrchestratorConfig config,
            Optional<ClusterSecret> secret,
            OrchestratorContext.Credentials credentials,
            Path directory) {
        this.config = config;
        this.secret = secret;
        this.credentials = credentials;
        this.directory = directory;
    }

    /** Calls the provider, and blocks until it responds or the call times out. */
    Scaler.Outcome call(Scaler.Call call, ClusterView view) {
        try {
            Group group = config.groups().stream()
                    .filter(candidate -> candidate.name().equals(call.machine().group()))
                    .findFirst()
                    .orElseThrow();
            OrchestratorConfig.Provider provider = group.actuator().orElseThrow();
            Actuator actuator = Actuator.of(provider, directory, BoundedHttpClient::remote);
            if (call.adds()) {
                actuator.add(new MachineOrder(
                        call.machine().name(),
                        call.term(),
                        seeds(view),
                        credential(call.machine().name(), group),
                        provider.start()));
            } else {
                actuator.remove(call.machine().name(), call.term());
            }
            return new Scaler.Outcome(call, Optional.empty(), false);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            String why = withoutSecrets(String.valueOf(e.getMessage()));
            return new Scaler.Outcome(call, Optional.of(why), e instanceof OrderRejectedException);
        }
    }

    /**
     * Masks any credentials that a command or provider has echoed in an error message. Read-only users can see these
     * messages.
     */
    private String withoutSecrets(String text) {
        return secret.map(key -> text.replace(key.reveal(), "***"))
                .orElse(text)
                .replaceAll("scrimp-(token|secret|api|invite)-[\\w-]*", "***");
    }

    /**
     * Issues the credential with which a new machine joins the cluster. The machine's startup script must not contain
     * the cluster secret, because cloud providers store such scripts.
     */
    private Optional<String> credential(String machine, Group group) {
        Role role = group.application().isPresent() ? Role.BACKEND : Role.LOAD_BALANCER;
        return credentials.issue(
                machine,
                role,
                new Claims(group.domains(), ANY_PORT),
                group.timing().joinTimeout());
    }

    private static List<String> seeds(ClusterView view) {
        return view.loadBalancers().stream()
                .filter(member -> !view.suspected().contains(member.id()))
                .limit(MAX_SEEDS)
                .map(member -> AddressText.of(member.address()))
                .toList();
    }
}
