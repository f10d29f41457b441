package io.scrimplb.app.acme;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.acme.config.AcmeSchema;
import io.scrimplb.app.acme.local.LocalCa;
import io.scrimplb.app.acme.local.LocalCaProblem;
import io.scrimplb.app.acme.order.AcmeProblem;
import io.scrimplb.app.acme.order.AcmeService;
import io.scrimplb.app.acme.order.AcmeSettings;
import io.scrimplb.app.acme.upload.UploadedCertificates;
import io.scrimplb.app.acme.wildcard.Wildcards;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.io.Json;
import io.scrimplb.io.Sha256;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** Obtains and renews certificates automatically through ACME, or from the built-in CA for local names, and keeps uploaded ones. */
public final class AcmeModule implements FeatureModule {
    @Override
    public List<ConfigSection> sections() {
        return List.of(new AcmeSchema());
    }

    @Override
    public List<MergedFiles> mergedOnRestore() {
        return List.of(MergedFiles.ofTable(LocalCa.FILE, Json::parse));
    }

    @Override
    public void addTo(BalancerCore balancer) {

        var wildcards = new Wildcards(balancer);
        var acme = new AutomaticCertificates(
                balancer.config()::tls,
                wildcards::names,
                () -> fingerprint(balancer, wildcards),
                tls -> new AcmeService(
                        AcmeSettings.of(
                                settingsForOrders(balancer),
                                tls,
                                wildcards::challenges,
                                wildcards::providerOf,
                                wildcards::isDelegated),
                        balancer.certificates(),
                        balancer.metrics(),
                        balancer.peers(),
                        balancer.roster(),
                        balancer.clock()),
                balancer.certificates(),
                balancer.isReplacing());
        balancer.extend(acme);
        wildcards.onChange(acme::settingsChanged);
        balancer.add(
                Feature.onOpen(to -> to.addResources(List.of(new CertificateResources(acme::service).resource()))));
        var local = new LocalCaFeature(balancer);
        balancer.extend(local);
        var uploads = new UploadedCertificates(balancer, acme::uploadsChanged);
        balancer.extend(uploads);
        balancer.extend(wildcards);
        balancer.add(FeatureGroup.ACME, uploads, wildcards, acme, local);
    }

    @Override
    public List<String> commandNames() {
        return List.of("certs ca");
    }

    @Override
    public CommandSpec command(String name, CommandContext context) {
        return new CaCommand(context).spec();
    }

    /** A new load balancer may hear that HTTPS is on before it hears which CA the cluster uses. */
    private static AcmeConfig settingsForOrders(BalancerCore balancer) {
        balancer.clusterSettings().awaitArrival();
        return AcmeConfig.of(balancer.config().useAcmeSettings());
    }

    /** Returns a hash of the settings for orders. It is short, because the settings contain tokens. */
    private static String fingerprint(BalancerCore balancer, Wildcards wildcards) {
        List<Object> settings = List.of(
                AcmeConfig.of(balancer.config().acmeSettings()),
                balancer.config().tls().ordering().email(),
                wildcards.names().stream().filter(wildcards::isDelegated).toList(),
                wildcards.names().stream().map(wildcards::providerOf).toList());
        return Sha256.hex(Json.text(settings)).substring(0, 8);
    }

    @Override
    public List<ProblemCode> problemCodes() {
        List<ProblemCode> codes = new ArrayList<>(List.of(AcmeProblem.values()));
        codes.addAll(List.of(LocalCaProblem.values()));
        return codes;
    }
}
