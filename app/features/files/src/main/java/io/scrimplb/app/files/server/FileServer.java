package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.php.PhpServer;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.local.DirectoryServer;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.HiddenHomes;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.RequestPath;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Serves the directory of one application. Thread-safe. */
final class FileServer implements DirectoryServer {
    private final Site site;

    private final ApplicationProblem stall;

    FileServer(Site site, ApplicationProblem stall) {
        this.site = site;

        this.stall = stall;
    }

    @Override
    public String label() {
        return site.settings().label();
    }

    @Override
    public void respond(Call given) {
        LoopCall call = (LoopCall) given;
        RequestInfo request = call.request();
        boolean reads = request.method().equals("GET") || request.method().equals("HEAD");
        StoredFile place = reads ? new StoredFile(call.store(), site, request, call.mayCompress()) : null;
        StoredFile.Entry stored = place == null ? null : place.find();
        if (stored == null) {
            new FileRequest(site, call).start(place);
        } else {
            call.sendStored(stored.head(), stored.body());
        }
    }

    @Override
    public Optional<Problem> checkPaths() {
        LocalTarget.Directory settings = site.settings();
        try {
            DocumentRoot root = new DocumentRoot(settings, site.refusals());
            if (root.singleFile().isPresent()) {
                root.open(root.singleFile().get()).close();
                return site.php().flatMap(PhpServer::check);
            }
            root.names(root.find("/").orElseThrow(() -> new IOException("not a directory")), 0);
            if (settings.fallback().isPresent()
                    && root.findFile(RequestPath.bytesOf(settings.fallback().get()))
                            .isEmpty()) {
                return Optional.of(FilesProblem.FALLBACK_FILE_MISSING.of(
                        arg("file", settings.fallback().get()), arg("directory", settings.label())));
            }
        } catch (IOException e) {
            String error = IoErrorText.text(e);
            return Optional.of(HiddenHomes.problem(settings.dir(), error)
                    .orElse(FilesProblem.DIRECTORY_UNREADABLE.of(
                            arg("directory", settings.label()),
                            arg("error", error),
                            arg("user", System.getProperty("user.name")))));
        }
        return site.php().flatMap(PhpServer::check);
    }

    @Override
    public List<Problem> examine(Duration limit) {
        return site.disk().isStalled() ? List.of() : SiteSurvey.run(site.settings(), limit);
    }

    @Override
    public boolean isFailing() {
        return site.disk().isStalled()
                || site.php().filter(PhpServer::hasStopped).isPresent();
    }

    @Override
    public Optional<Problem> problem() {
        if (site.disk().isStalled()) {
            stall.set(FilesProblem.DISK_NOT_RESPONDING.of(
                    arg("directory", site.settings().dir())));
            return stall.get();
        }
        stall.clear();
        return site.php().flatMap(PhpServer::problem).or(site.diskProblem()::get);
    }

    @Override
    public void close() {

        site.php().ifPresent(PhpServer::close);
    }
}
