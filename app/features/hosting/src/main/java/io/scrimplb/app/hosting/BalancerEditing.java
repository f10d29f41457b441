package io.scrimplb.app.hosting;

import io.scrimplb.app.hosting.api.ApplicationResources;
import io.scrimplb.app.hosting.api.ConfigResources;
import io.scrimplb.app.hosting.api.ExportResources;
import io.scrimplb.app.hosting.edit.BalancerView;
import io.scrimplb.app.hosting.edit.Editing;
import io.scrimplb.app.hosting.edit.SharedDocuments;
import io.scrimplb.app.hosting.edit.UndoRecords;
import io.scrimplb.app.hosting.export.ConfigExport;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.registry.Registry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Offers the API that edits a load balancer's applications and documents, and takes back an interrupted edit. */
final class BalancerEditing implements Feature {

    private final BalancerCore balancer;
    private final OwnApplications own;
    private Runnable recovery = () -> {};

    BalancerEditing(BalancerCore balancer, OwnApplications own) {
        this.balancer = balancer;
        this.own = own;
    }

    @Override
    public void open(FeatureContext context) {
        var documents = new SharedDocuments(balancer.store(), balancer.config().rules());
        var records = new UndoRecords(balancer.store(), balancer.files());
        own.setHistory(records);
        var view = new BalancerView(
                documents,
                () -> balancer.control().status().registry(),
                this::definitions,
                () -> balancer.settings().defaults().with(balancer.config().shared()),
                () -> balancer.clusterSettings().byMachine(),
                balancer.roster()::isAlone);
        var editing = Editing.of(
                own.hosted(),
                Optional.of(balancer.state().path()),
                balancer.config().rules()::announceEdit,
                Optional.of(view),
                Optional.of(records));
        context.addListener(editing.inquiries());
        context.addResources(ApplicationResources.of(own.hosted(), editing, view.defaults()));
        context.addResources(new ConfigResources(documents, editing.editor(), balancer.roster()).resources());
        var export = ConfigExport.of(balancer, own.hosted().applicationFiles().directory());
        context.addResources(
                context.afterCatchUp(new ExportResources(export, editing, context::isCaughtUp).resources()));
        if (records.hasUnfinished()) {
            recovery = () -> {
                var unused = Worker.runOnce("edit-recovery", editing.editor()::recover);
            };
        }
    }

    @Override
    public void start() {
        recovery.run();
    }

    /** Returns the definitions of all sources, those in force first. Blocks. */
    private List<Definition> definitions() {
        List<Definition> present = balancer.control()
                .ask(Registry::definitions, Duration.ofSeconds(10))
                .orElseThrow(() -> new IllegalStateException("the routes are not being updated"));
        return Stream.concat(balancer.control().status().registry().definitions().values().stream(), present.stream())
                .distinct()
                .toList();
    }
}
