package io.scrimplb.app.hosting;

import io.scrimplb.app.hosting.announce.Announcer;
import io.scrimplb.app.hosting.announce.HostedApplications;
import io.scrimplb.app.hosting.api.ApplicationResources;
import io.scrimplb.app.hosting.api.ExportResources;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.edit.Editing;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.hosting.export.ConfigExport;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.cluster.ClusterAddress;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.process.Version;
import io.scrimplb.app.roles.backend.BackendCore;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Announces a backend's applications to the load balancers, and drains the applications at shutdown. Thread-safe. */
final class BackendApplications implements BackendCore.Applications, Announcer.Audience, Feature {
    private static final Logger log = LoggerFactory.getLogger(BackendApplications.class);

    private final BackendCore backend;
    private final ScrimpConfig config;
    private final HostedApplications hosted;
    private final Editing editing;

    private BackendApplications(BackendCore backend) {
        this.backend = backend;
        this.config = backend.loaded().config();
        this.hosted = new HostedApplications(
                backend.loaded(),
                Role.BACKEND,
                this,
                backend.admin()::address,
                backend.state(),
                backend.files(),
                backend.directories(),
                backend.context().metrics());
        this.editing = Editing.of(hosted, backend.state(), (before, after) -> {}, Optional.empty(), Optional.empty());
    }

    static void addTo(BackendCore backend) {
        var applications = new BackendApplications(backend);
        backend.setApplications(applications);
        applications.hosted.features().forEach(backend::add);
        backend.add(FeatureGroup.TUNNELS, applications.hosted.tunnels());
        backend.add(FeatureGroup.ANNOUNCEMENT, applications);
    }

    @Override
    public void open(FeatureContext context) {

        context.addListener(editing.inquiries());
        context.addResources(ApplicationResources.of(hosted, editing, () -> ApplicationDefaults.BUILT_IN));
        var export = ConfigExport.ofBackend(hosted.applicationFiles().directory());
        context.addResources(new ExportResources(export, editing, () -> true).resources());
    }

    @Override
    public void start() {
        hosted.tunnels().connect();
        Announcer announcer = hosted.announcer();
        announcer.runEverySecond(backend.context()::runChecks);
        backend.cluster().watchAddress(address -> announcer.moved(ClusterAddress.announced(config.cluster(), address)));
        if (announcement().applications().isEmpty() && DockerConfig.of(config).isEmpty()) {
            // This is a normal state: on a new machine, the service starts before its applications are added.
            log.info("waiting for the first application; applications come from 'scrimp add', --app NAME=PORT,"
                    + " the key 'applications', or files in application-config-dir");
        }
    }

    /** Drains the requests first and then closes the tunnels, which the requests may still need. */
    @Override
    public void leave() {
        try {
            hosted.announcer().drain(config.backend().drain());
        } finally {
            hosted.tunnels().drain(Duration.ZERO, 0);
        }
    }

    @Override
    public Optional<Membership> membership() {
        return backend.cluster().membership();
    }

    @Override
    public void announce(Announcement announcement, Announcement located) {
        backend.cluster().joined().announce(AnnouncementCodec.encode(located.by(Version.current(), hosted.launcher())));
    }

    @Override
    public Announcement announcement() {
        return hosted.announcer().announcement();
    }

    @Override
    public List<InetSocketAddress> addressesOf(Application application) {
        return hosted.addresses().of(application);
    }

    @Override
    public void reload(LoadedConfig fresh) {
        hosted.reload(fresh);
    }

    @Override
    public List<String> awaitRoutes() {
        try {
            return editing.inquiries().awaitRoutes();
        } catch (RefusedException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public boolean isDrained() {
        return hosted.announcer().isDrained();
    }

    @Override
    public void addThreads(Map<String, Executor> threads) {
        hosted.tunnels().own().ifPresent(own -> threads.put("the tunnels", own.thread()));
    }
}
