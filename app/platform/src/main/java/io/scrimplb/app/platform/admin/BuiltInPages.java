package io.scrimplb.app.platform.admin;

import io.scrimplb.app.platform.admin.ResourceTable.Page;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Combines the admin pages common to all load balancers and backends with the resources specific to this process. */
final class BuiltInPages {
    private static final Logger log = LoggerFactory.getLogger(BuiltInPages.class);
    /** The page served at {@code /} by a process without a console. */
    private static final String INDEX = """
        <!doctype html>
        <html lang="en"><head><meta charset="utf-8"><title>Scrimp LB</title></head>
        <body><h1>Scrimp LB</h1><ul>
        <li><a href="/api/v1/status">status</a></li>
        <li><a href="/metrics">metrics</a></li>
        <li><a href="/readyz">ready?</a></li>
        <li><a href="/healthz">alive?</a></li>
        <li><a href="/api/v1/openapi.json">the API</a></li>
        </ul></body></html>
        """;

    private final AdminSources sources;
    private final Executor workers;
    private final ResourceWorkers resourceWorkers;

    /**
     * @param workers generates pages that are too slow for the event loop
     * @param resourceWorkers runs resource handlers, which may block
     */
    BuiltInPages(AdminSources sources, Executor workers, ResourceWorkers resourceWorkers) {
        this.sources = sources;
        this.workers = workers;
        this.resourceWorkers = resourceWorkers;
    }

    List<Page> all() {
        SharedPage metrics = shared("/metrics", "text/plain; version=0.0.4; charset=utf-8", sources.metrics());
        SharedPage status = shared("/api/v1/status", "application/json", sources.status());
        List<Page> pages = new ArrayList<>(List.of(
                new Page("GET", "/healthz", Access.READ, request -> Reply.text(200, "ok")),
                new Page("GET", "/readyz", Access.READ, request -> make(request.path(), () -> ready(request.caller()))),
                new Page("GET", "/metrics", Access.READ, request -> metrics),
                new Page("GET", "/api/v1/status", Access.READ, request -> status)));
        List<Resource> resources = new ArrayList<>(sources.resources());
        if (resources.stream().noneMatch(resource -> resource.path().equals("/"))) {
            pages.add(new Page(
                    "GET",
                    "/",
                    Access.PUBLIC,
                    request -> Reply.of("text/html; charset=utf-8", INDEX.getBytes(StandardCharsets.UTF_8))));
        }
        resources.forEach(resource -> pages.add(page(resource)));
        ApiDescription description = new ApiDescription(pages);
        pages.add(page(new Resource("GET", ApiDescription.PATH, Access.PUBLIC, request -> description.reply())));
        return pages;
    }

    private SharedPage shared(String path, String contentType, AdminSources.PageWriter writer) {
        return new SharedPage(
                () -> make(path, () -> {
                    ByteArrayOutputStream out = new ByteArrayOutputStream(16 * 1024);
                    writer.write(out);
                    return Reply.of(contentType, out.toByteArray());
                }),
                workers);
    }

    private Page page(Resource resource) {
        return new Page(
                resource.method(),
                resource.path(),
                resource.access(),
                resource.maxBodyBytes(),
                request -> answer(resource, request));
    }

    private HandlerResult answer(Resource resource, AdminRequest request) {
        return (HandlerResult.Later) client -> resourceWorkers.execute(
                request.caller(), request.body().length, () -> answer(resource, request, client));
    }

    private void answer(Resource resource, AdminRequest request, Consumer<Reply> client) {
        CompletableFuture<Reply> reply;
        try {
            reply = resource.handler().answerLater(request);
        } catch (RuntimeException | IOException | Error e) {
            reply = CompletableFuture.failedFuture(e);
        }
        var unused = reply.thenApply(made -> recordChanges(made, request.caller()))
                .exceptionally(failure -> failed(request.path(), failure))
                .thenAccept(client);
    }

    private Reply recordChanges(Reply reply, Caller caller) {
        reply.changes().forEach(change -> sources.changes().record(change, caller.author()));
        return reply;
    }

    private static Reply failed(String path, Throwable cause) {
        log.error("admin: {} could not be answered; please report this", path, cause);
        return Reply.text(500, "internal error; see the log");
    }

    @FunctionalInterface
    private interface PageSupplier {
        Reply make() throws IOException;
    }

    private static Reply make(String path, PageSupplier maker) {
        try {
            return maker.make();
        } catch (RuntimeException | IOException | Error e) {
            return failed(path, e);
        }
    }

    /** The reasons name machines and addresses, so a client without a token does not get them. */
    private Reply ready(Caller caller) {
        List<String> reasons = sources.notReady().get();
        if (reasons.isEmpty()) {
            return Reply.text(200, "ready");
        }
        return Reply.text(503, caller.access().allows(Access.READ, true) ? String.join("\n", reasons) : "not ready");
    }
}
