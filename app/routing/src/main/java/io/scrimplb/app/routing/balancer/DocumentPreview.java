package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.LoadBalancerConfig;
import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.config.TlsConfig;
import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.routing.control.ChangeEffects;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.registry.Plan;
import io.scrimplb.app.routing.registry.Planner;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.RegistryPolicy;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Predicts the effects of a change to the shared configuration by running the {@link Planner}. Calls may block.
 *
 * @param startedTls the TLS settings at startup, needed because ACME changes require a restart
 */
record DocumentPreview(LoadBalancerConfig file, TlsConfig startedTls, ControlLoop control) {
    /** Timeout for getting the current plan. It should expire only if the load balancer is shutting down. */
    private static final long WAIT_SECONDS = 15;

    /** Maximum number of new application problems listed in a preview. */
    private static final int MAX_PROBLEMS = 10;

    /** The inputs for route planning. A preview compares two instances: before the change and after it. */
    record Side(RegistryPolicy policy, List<StaticBackend> applications) {
        Plan planAfter(Plan previous) {
            return Planner.preview(previous, policy, applications);
        }
    }

    Effects of(Side before, Side after) throws StoreException {
        SharedConfig old = before.policy().shared();
        SharedConfig next = after.policy().shared();
        RegistryStatus known = control.status().registry();
        Effects effects = new ChangeEffects(file.defaults(), file.logins(), known)
                .of(old, next)
                .and(certificates(old, next));
        if (before.policy().claims().equals(after.policy().claims())
                && old.staticBackends().equals(next.staticBackends())) {
            return effects;
        }
        return effects.and(namesakes(old, next, known)).and(tried(before, after));
    }

    private Effects tried(Side before, Side after) throws StoreException {

        // The current plan may lag behind the saved configuration, so bring it up to date before comparing.
        Plan old = before.planAfter(currentPlan());
        Plan next = after.planAfter(old);
        Set<String> problems = problems(old).collect(Collectors.toSet());
        Set<String> changed = after.policy()
                .shared()
                .staticBackendsSince(before.policy().shared())
                .keys(ApplicationDefinition::name);
        Effects routes = next.effectsSince(old, changed);
        List<String> added =
                problems(next).filter(line -> !problems.contains(line)).toList();
        return routes.and(new Effects(List.of(), Effects.limited(added, MAX_PROBLEMS), false));
    }

    private static Stream<String> problems(Plan plan) {
        return plan.status().problems().stream()
                .filter(problem -> problem.subject().kind().equals(Subject.APPLICATION))
                .map(problem -> problem.subject().name() + ": " + problem.details());
    }

    private Plan currentPlan() throws StoreException {
        try {
            return control.ask(Registry::plan).get(WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException("the current plan cannot be computed", e);
        } catch (TimeoutException e) {
            throw new StoreException(
                    StoreException.Kind.UNAVAILABLE,
                    "this load balancer is busy or shutting down; try again, or use another load balancer");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException(
                    StoreException.Kind.CLOSED, "this load balancer is shutting down; try another load balancer");
        }
    }

    /**
     * Warns if a new static backend has the same name as an existing application. The backend would replace the
     * application or share its traffic.
     */
    private Effects namesakes(SharedConfig old, SharedConfig next, RegistryStatus known) {
        Difference<ApplicationDefinition> changed = next.staticBackendsSince(old);
        Set<String> added = changed.added().stream()
                .map(ApplicationDefinition::name)
                .collect(Collectors.toCollection(HashSet::new));
        changed.removed().forEach(backend -> added.remove(backend.name()));
        List<String> lines = Stream.concat(
                        file.staticBackends().stream()
                                .filter(backend -> added.contains(backend.name()))
                                .map(backend -> backend.name()
                                        + " is already defined in the configuration file, and this document replaces"
                                        + " that definition"),
                        known.applications().stream()
                                .filter(one -> added.contains(one.name()))
                                .filter(one -> one.endpoints().stream()
                                        .anyMatch(endpoint -> !endpoint.member().equals(EndpointSpec.STATIC_MEMBER)))
                                .map(one -> one.name()
                                        + " already exists; it will use the settings in this document, and requests will be shared"
                                        + " between the existing and the new endpoints"))
                .toList();
        return new Effects(lines, List.of(), !lines.isEmpty());
    }

    private Effects certificates(SharedConfig old, SharedConfig next) {
        if (old.acmeEmail().equals(next.acmeEmail())) {
            return Effects.NONE;
        }
        TlsConfig.Ordering ordering = startedTls.with(next).ordering();
        if (ordering.email().isEmpty()) {
            return new Effects(List.of("certificates are no longer ordered or renewed"), List.of(), false);
        }
        String authority = ordering.authorityHost().orElse("Let's Encrypt");
        return new Effects(
                List.of(),
                List.of("certificates are ordered for " + ordering.email().get() + " at " + authority),
                false);
    }
}
