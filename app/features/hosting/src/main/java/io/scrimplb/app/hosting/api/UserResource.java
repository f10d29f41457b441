package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.edit.Author;
import io.scrimplb.app.hosting.edit.Editing;
import io.scrimplb.app.hosting.edit.UserRemoval;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;

/** Takes a user out of all applications that this process can edit. Thread-safe. */
public final class UserResource {
    public static final String PATH = "/api/v1/users";

    private final Editing editing;

    UserResource(Editing editing) {
        this.editing = editing;
    }

    Resource resource() {
        return EditResources.ofOwner("DELETE", PATH + "/{name}", this::answer);
    }

    private Reply answer(AdminRequest request) {
        if (request.isDryRun()) {
            return Reply.text(400, "nothing was changed; a removal does not support dry-run");
        }
        String user = request.variable("name");
        var author = new Author(request.caller().author(), "removed a user");
        UserRemoval.Result result = new UserRemoval(user, author, editing).run();
        return Reply.jsonLine(200, result)
                .withChangeIf(
                        !result.changed().isEmpty(),
                        Change.of(Change.Kind.CONFIGURATION, user, "removed from the applications"));
    }
}
