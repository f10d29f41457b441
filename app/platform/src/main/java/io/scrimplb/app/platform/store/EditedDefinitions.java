package io.scrimplb.app.platform.store;

import io.scrimplb.app.model.application.Application;
import java.util.List;
import java.util.Set;

/**
 * What an edit does to the applications in files, or to those in documents.
 *
 * @param rewritten all endpoints in the places that it saves, whether or not they change
 * @param changed the first endpoint of each new or modified application
 * @param removed the names of the applications that these places no longer define
 */
public record EditedDefinitions(List<Application> rewritten, List<Application> changed, Set<String> removed) {

    public boolean isEmpty() {
        return rewritten.isEmpty() && changed.isEmpty() && removed.isEmpty();
    }
}
