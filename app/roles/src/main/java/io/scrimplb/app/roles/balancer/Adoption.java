package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.AdoptedSettings;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.SettingsChoice.Offered;
import io.scrimplb.app.routing.LocalHosts;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A load balancer's own configuration, together with the offered settings that it lacks and can use. Immutable.
 *
 * <p>A directory, a socket or a local address means something else here than at its author. Using it could publish a
 * private port, or let whatever listens there decide who is logged in.
 */
final class Adoption {
    private static final String LOGINS = "logins";

    private final LoadedConfig own;
    private final List<Offered> offers;
    private final Optional<String> network;
    private final Map<String, Offered> taken = new LinkedHashMap<>();
    private final List<Offered> certificates = new ArrayList<>();
    private final List<Problem> problems = new ArrayList<>();
    private final LoadedConfig merged;

    /** @param network see {@link PublishedSettings#network} */
    Adoption(LoadedConfig own, List<Offered> offers, Optional<String> network) {
        this.own = own;
        this.offers = offers;
        this.network = network;
        ClusterSettings present = own.clusterSettings();
        for (Offered offered : offers) {
            String name = offered.setting().name();
            if (present.isLocal(name) || present.values().containsKey(name)) {
                continue;
            }
            if (offered.setting().isCertificate()) {
                certificates.add(offered);
            } else {
                taken.put(name, offered);
            }
        }
        LoadedConfig all = merge();
        List<String> bound = boundToTheirMachines(all.config().loadBalancer());
        for (String name : bound) {
            problems.add(ofOneMachine(name));
            taken.remove(name);
        }
        this.merged = bound.isEmpty() ? all : merge();
    }

    private LoadedConfig merge() {
        if (taken.isEmpty()) {
            return own;
        }
        var adopted = new AdoptedSettings(
                own.schema(),
                own.clusterSettings(),
                taken.values().stream().map(Adoption::toOffer).toList());
        adopted.invalid().forEach((offer, error) -> {
            problems.add(RoutingProblem.SETTING_UNUSABLE.about(
                    offer.name(), arg("other", offer.machine()), arg("error", error)));
            taken.remove(offer.name());
        });
        return own.with(adopted);
    }

    private static AdoptedSettings.Offer toOffer(Offered offered) {
        PublishedSettings.Setting setting = offered.setting();
        return new AdoptedSettings.Offer(setting.name(), offered.author().machine(), setting.value(), setting.origin());
    }

    private List<String> boundToTheirMachines(LoadBalancerConfig config) {
        Stream<String> backends = config.staticBackends().stream()
                .filter(backend -> backend.local().isPresent())
                .map(Adoption::settingOf);
        Stream<String> logins = config.logins().stream()
                .filter(login -> isRemote(ClusterSettings.nameOf(LOGINS, login.name())) && hasLocalAddress(login))
                .map(login -> ClusterSettings.nameOf(LOGINS, login.name()));
        return Stream.concat(backends, logins)
                .filter(taken::containsKey)
                .distinct()
                .toList();
    }

    private static boolean hasLocalAddress(LoginConfig login) {
        Optional<URI> url = login.kind() instanceof LoginConfig.Forward forward
                ? Optional.of(forward.url())
                        .filter(direct -> forward.application().isEmpty())
                : Optional.of(((LoginConfig.Oidc) login.kind()).issuer());
        return url.map(URI::getHost)
                .map(IpLiteral::withoutBrackets)
                .filter(host -> LocalHosts.read()
                        .contains(host, IpLiteral.parse(host).stream().toList()))
                .isPresent();
    }

    private static String settingOf(Application backend) {
        return ClusterSettings.nameOf(ClusterSettings.STATIC_BACKENDS, backend.name());
    }

    private boolean isRemote(String setting) {
        Offered offered = taken.get(setting);
        return offered != null
                && (network.isEmpty() || !network.equals(offered.author().network()));
    }

    private Problem ofOneMachine(String setting) {
        return RoutingProblem.SETTING_OF_ONE_MACHINE.about(
                setting,
                arg("other", Objects.requireNonNull(taken.get(setting)).author().machine()));
    }

    Adoption withOwn(LoadedConfig fresh) {
        return new Adoption(fresh, offers, network);
    }

    /** Returns this object if the offers are the same. */
    Adoption withOffers(List<Offered> fresh) {
        return fresh.equals(offers) ? this : new Adoption(own, fresh, network);
    }

    LoadedConfig own() {
        return own;
    }

    LoadedConfig merged() {
        return merged;
    }

    /** Returns the value of a setting, if it comes from another load balancer. */
    Optional<JsonNode> adoptedValue(String setting) {
        return Optional.ofNullable(taken.get(setting))
                .map(offered -> offered.setting().value());
    }

    boolean isAdopted(Application backend) {
        return taken.containsKey(settingOf(backend));
    }

    /** Returns whether a static backend comes from another machine, so that its local addresses are not ours. */
    boolean isRemote(Application backend) {
        return isRemote(settingOf(backend));
    }

    /** Describes a {@linkplain #isRemote(Application) remote} static backend that has a local address. */
    Problem foreignAddress(Application backend) {
        return ofOneMachine(settingOf(backend));
    }

    /** Returns whether other load balancers have certificate files, even unreadable ones. */
    boolean hasCertificates() {
        return !certificates.isEmpty();
    }

    List<CertificateSpec> certificates() {
        Set<String> names = new HashSet<>();
        own.config().loadBalancer().tls().certificates().forEach(file -> names.add(file.name()));
        return certificates.stream()
                .flatMap(offered ->
                        SharedCertificates.read(offered.author().machine(), offered.setting(), names).stream())
                .toList();
    }

    /** Returns why offered settings are not in use. */
    List<Problem> problems() {
        return Collections.unmodifiableList(problems);
    }
}
