package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Provider;
import io.scrimplb.app.fleet.config.OrchestratorConfig.ProviderType;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.Machine;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProvidersTest {
    @TempDir
    Path directory;

    @Test
    void aCommandThatFailsAndQuotesSecretsShowsNone() throws Exception {
        ClusterSecret secret = ClusterSecret.generate();
        Path command = Files.writeString(directory.resolve("command"), """
                #!/bin/sh
                cat >>"$0.script"; echo "copies %s"; grep TOKEN "$0.script"; exit 1
                """.formatted(secret.reveal()));
        assertThat(command.toFile().setExecutable(true)).isTrue();
        OrchestratorConfig.Server none = new OrchestratorConfig.Server("", "", "", List.of(), "");
        Provider provider = new Provider(ProviderType.COMMAND, "", Optional.of(command), Optional.empty(), "", none);
        Group shop =
                new Group(Optional.of("shop"), List.of(), 1, 2, List.of(), Simulation.TIMING, Optional.of(provider));
        Providers providers = new Providers(
                new OrchestratorConfig(Optional.of("lb1"), false, Optional.empty(), List.of(shop)),
                Optional.of(secret),
                (machine, role, claims, ttl) -> Optional.of(
                        JoinToken.create(secret, role, claims, Instant.now().plus(ttl))
                                .reveal()),
                directory);
        Member self = Simulation.member("lb");

        for (State state : List.of(State.ORDERED, State.REMOVING)) {
            Scaler.Call call = new Scaler.Call(new Machine("scrimp-backend-0123456789ab", shop.name(), state), 1);
            Scaler.Outcome outcome = providers.call(call, new ClusterView(self, List.of(self), Set.of()));
            assertThat(outcome.failure().orElseThrow()).contains("copies *** export SCRIMP_JOIN_TOKEN='***");
        }
    }
}
