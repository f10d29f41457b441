package io.scrimplb.app.files.server;

import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.files.php.PhpServer;
import io.scrimplb.app.files.php.PhpWorkers;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.app.routing.local.DirectoryServer;
import io.scrimplb.app.routing.local.DirectoryServers;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the file servers of a process. They all share one set of limits and one directory for temporary
 * files.
 *
 * <p>Do not replace this class with a lambda in {@code FilesModule}. Every backend would then load {@link
 * DirectoryServer} and several proxy classes, even if it serves no files.
 */
public final class FileServers implements DirectoryServers {
    private static final Logger log = LoggerFactory.getLogger(FileServers.class);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    private final Duration diskTimeout;
    private final TemporaryFiles temporary;
    private final PhpWorkers workers;

    private final ResponseLimits limits = new ResponseLimits();
    private final RepeatedRequests repeats = new RepeatedRequests();

    /** @param state the directory for temporary files; empty to use the system's temporary directory */
    public FileServers(Optional<Path> state) {
        this(state, DiskQueue.TIMEOUT, CONNECT_TIMEOUT);
    }

    /**
     * @param diskTimeout how long a request waits for one operation on a disk
     * @param connectTimeout the time limit for connecting to php-fpm
     */
    public FileServers(Optional<Path> state, Duration diskTimeout, Duration connectTimeout) {
        this.diskTimeout = diskTimeout;
        this.temporary = new TemporaryFiles(state, Long.MAX_VALUE, diskTimeout);
        this.workers = new PhpWorkers(connectTimeout);
    }

    @Override
    public DirectoryServer create(String application, LocalTarget.Directory directory, BooleanSupplier held) {
        DiskQueue disk = new DiskQueue(application, diskTimeout);
        Optional<PhpServer> php = directory
                .php()
                .map(server -> new PhpServer(
                        application, server.address(), directory.allowed(), held, disk, temporary, workers));
        RefusalLog refusals =
                new RefusalLog(InstantSource.system(), line -> log.warn("application {}: {}", application, line));
        Site site = new Site(
                directory,
                disk,
                temporary,
                new ApplicationProblem(application, held),
                php,
                limits,
                repeats,
                new PageCache(),
                refusals);
        return new FileServer(site, new ApplicationProblem(application, held));
    }
}
