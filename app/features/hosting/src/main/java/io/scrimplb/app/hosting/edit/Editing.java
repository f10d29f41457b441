package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.hosting.announce.HostedApplications;
import io.scrimplb.app.hosting.announce.TargetHosts;
import io.scrimplb.app.model.application.Application;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/** The parts that edit the applications of one process. */
public record Editing(
        FileDrafts drafts,
        FileWrites files,
        Inquiries inquiries,
        Editor editor,
        Places places,
        Optional<BalancerView> balancer) {

    /**
     * Assembles the parts. The caller must let the {@link #inquiries} listen to the cluster.
     *
     * @param listener see {@link FileWrites}
     */
    public static Editing of(
            HostedApplications hosted,
            Optional<Path> state,
            BiConsumer<List<Application>, List<Application>> listener,
            Optional<BalancerView> balancer,
            Optional<UndoRecords> records) {
        var drafts =
                new FileDrafts(hosted.applicationFiles(), hosted.announcer(), new TargetHosts(hosted.containers()));
        BooleanSupplier hasPeers =
                () -> balancer.filter(view -> !view.isAlone().getAsBoolean()).isPresent();
        var files = new FileWrites(drafts, hosted, state, hasPeers, listener);
        var inquiries = new Inquiries(hosted.announcer(), hosted.containers(), hosted::membership);
        var editor = new Editor(drafts, files, inquiries, balancer.map(BalancerView::documents), records);
        return new Editing(drafts, files, inquiries, editor, new Places(drafts, editor, balancer), balancer);
    }
}
