package io.scrimplb.app.routing.local;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.filter.Responder;
import java.time.Duration;
import java.util.List;

/** Answers the requests of an application that consists of a directory. Thread-safe. */
public interface DirectoryServer extends ServedEndpoint, Responder {

    /** Searches the directory for mistakes that {@code scrimp doctor} reports. Blocks for up to about {@code limit}. */
    default List<Problem> examine(Duration limit) {
        return List.of();
    }
}
