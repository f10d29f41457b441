package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Checks that there is enough disk space for the files that the process writes. Stateless. */
final class DiskCheck {
    static final String NAME = "disk";

    /** The minimum free space needed for certificates and the shared configuration. */
    private static final long NEEDED_BYTES = 16L << 20;
    /** Warn when less space than this is free. A busy access log can grow by 512 MiB in under an hour. */
    private static final long NEAR_BYTES = 512L << 20;

    private DiskCheck() {}

    /** @param paths the files or directories to check, keyed by purpose. They need not exist yet */
    static List<Problem> run(Map<String, Path> paths) {
        List<Problem> findings = new ArrayList<>();
        paths.forEach((purpose, path) -> {
            try {
                FileStore disk = Files.getFileStore(existing(path.toAbsolutePath()));
                findings.add(evaluate(purpose, path, disk.getUsableSpace(), disk.getTotalSpace()));
            } catch (IOException e) {
                findings.add(DoctorFinding.DISK_NOT_VERIFIED.of(arg("path", path), arg("error", IoErrorText.text(e))));
            }
        });
        List<Problem> bad = findings.stream()
                .filter(finding -> finding.severity() != Problem.Severity.OK)
                .toList();
        return bad.isEmpty() ? List.of(DoctorFinding.DISK_SUFFICIENT.of()) : bad;
    }

    /**
     * Rates the free space on a disk. Less than {@code NEEDED_BYTES} is an error. Less than {@code NEAR_BYTES} is a
     * warning, except on a small disk that is still at least half empty.
     *
     * @param totalBytes the size of the disk
     */
    static Problem evaluate(String purpose, Path path, long freeBytes, long totalBytes) {
        Problem nearlyFull = DoctorFinding.DISK_NEARLY_FULL.of(
                arg("free", freeBytes >> 20), arg("path", path), arg("purpose", purpose));
        if (freeBytes < NEEDED_BYTES) {
            return nearlyFull.withSeverity(Problem.Severity.ERROR);
        }
        return freeBytes < NEAR_BYTES && freeBytes < totalBytes / 2 ? nearlyFull : DoctorFinding.DISK_SUFFICIENT.of();
    }

    private static Path existing(Path path) {
        Path parent = path.getParent();
        return Files.exists(path) || parent == null ? path : existing(parent);
    }
}
