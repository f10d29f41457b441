package io.scrimplb.app.files.server;

import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.files.php.PhpServer;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import java.util.Optional;

/** The settings and resources that the requests of one application share. */
record Site(
        LocalTarget.Directory settings,
        DiskQueue disk,
        TemporaryFiles temporary,
        ApplicationProblem diskProblem,
        Optional<PhpServer> php,
        ResponseLimits limits,
        RepeatedRequests repeats,
        PageCache pageCache,
        RefusalLog refusals) {}
