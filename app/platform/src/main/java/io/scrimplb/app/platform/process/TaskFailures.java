package io.scrimplb.app.platform.process;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.FailureLog;
import java.util.List;

/**
 * The background tasks of this process that have failed lately. The logger factory implements this interface, because it
 * is the one object that all workers and libraries share.
 */
public interface TaskFailures extends FailureLog.Observer {
    /** Returns one problem for each worker that has had a failure within {@link Problems#RECENT}. */
    List<Problem> problems();
}
