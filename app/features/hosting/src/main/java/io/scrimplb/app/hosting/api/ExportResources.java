package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.edit.Author;
import io.scrimplb.app.hosting.edit.Editing;
import io.scrimplb.app.hosting.edit.Inquiries;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.hosting.export.ConfigApply;
import io.scrimplb.app.hosting.export.ConfigExport;
import io.scrimplb.app.hosting.export.ExportFile;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Implements {@code /api/v1/config-export}. It reads and changes application files, so the caller must administer this
 * process. Keys and tokens go only to the Unix socket, whose users can read them on the disk anyway. Thread-safe.
 */
public final class ExportResources {
    public static final String PATH = "/api/v1/config-export";

    /** Leaves room for the escapes of a JSON string, within what the admin server queues for one client. */
    private static final int MAX_BODY_BYTES = ExportFile.MAX_BYTES * 5 / 4;

    private static final Reply CATCHING_UP =
            Reply.text(503, "this load balancer is still catching up with the others; try again in a moment");

    /**
     * @param source the name of the file, for error messages
     * @param revision see {@link ConfigApply#apply}
     */
    public record ApplyRequest(String text, Optional<String> source, Optional<String> revision) {}

    private final ConfigExport state;
    private final ConfigApply changes;
    private final Inquiries inquiries;
    private final BooleanSupplier isCaughtUp;

    /** @param isCaughtUp whether the process has the shared state. Without it, an export would lack settings */
    public ExportResources(ConfigExport state, Editing editing, BooleanSupplier isCaughtUp) {
        this.state = state;
        this.changes = new ConfigApply(state, editing.editor(), editing.inquiries());
        this.inquiries = editing.inquiries();
        this.isCaughtUp = isCaughtUp;
    }

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", PATH, Access.OPERATE, this::answer),
                new Resource("PUT", PATH, Access.OPERATE, MAX_BODY_BYTES, this::answer));
    }

    private Reply answer(AdminRequest request) throws RequestRefusedException {
        if (!request.caller().ownsProcess()) {
            return LocalApplicationResources.FORBIDDEN;
        }
        if (!isCaughtUp.getAsBoolean()) {
            return CATCHING_UP;
        }
        try {
            return request.method().equals("PUT") ? apply(request) : export(request);
        } catch (ConfigException e) {
            return Reply.text(422, e.problems().stream().map(Problem::toString).collect(Collectors.joining("\n")));
        } catch (RefusedException e) {
            return Reply.text(409, String.valueOf(e.getMessage()));
        } catch (StoreException e) {
            return Reply.text(EditResources.statusOf(e), String.valueOf(e.getMessage()));
        }
    }

    private Reply export(AdminRequest request) throws ConfigException, RefusedException, StoreException {
        boolean withSecrets = request.parameter("secrets").equals(Optional.of("true"));
        if (withSecrets && !request.caller().isAtSocket()) {
            return Reply.text(
                    403,
                    "secrets can be exported only on the machine itself; run 'scrimp config export --secrets' there, "
                            + Installation.CURRENT.withAccess());
        }
        if (!state.isBackend()) {
            // The guards follow the files a moment later.
            inquiries.awaitRoutes();
        }
        return Reply.jsonLine(200, state.export(withSecrets));
    }

    private Reply apply(AdminRequest request)
            throws RequestRefusedException, ConfigException, RefusedException, StoreException {
        ApplyRequest body = request.exactJson(ApplyRequest.class);
        var file = new ConfigApply.Input(
                body.source().orElse("text"), body.text(), request.caller().isAtSocket());
        if (request.isDryRun()) {
            return Reply.jsonLine(200, changes.preview(file));
        }
        ConfigApply.Applied applied = changes.apply(file, body.revision(), Author.of(request));
        Reply reply = Reply.jsonLine(200, applied.preview());
        for (Change event : applied.events()) {
            reply = reply.withChange(event);
        }
        return reply;
    }
}
