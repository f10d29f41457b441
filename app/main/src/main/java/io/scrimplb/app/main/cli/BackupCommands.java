package io.scrimplb.app.main.cli;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.state.Backup;
import io.scrimplb.app.platform.process.state.ChangedSecrets;
import io.scrimplb.app.platform.process.state.Restoration;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.app.platform.store.credentials.CredentialStore;
import io.scrimplb.app.roles.balancer.SettingsTable;
import io.scrimplb.app.routing.FileDefaultsTable;
import io.scrimplb.app.routing.GuardTable;
import io.scrimplb.app.routing.loss.LossReports;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Role;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code scrimp backup} and {@code scrimp restore}. They work on files, so they need no running process. */
final class BackupCommands {
    /** The Linux package's directory for configuration and environment files. */
    private static final Path PACKAGE_CONFIGURATION = Path.of("/etc/scrimplb");

    /** The file name that stands for standard output or input. */
    private static final Path STANDARD_STREAM = Path.of("-");

    private static final String BACKUP_IN_IMAGE =
            "(umask 077; " + Installation.pipedInContainer() + " backup - >new.zip && mv new.zip scrimp.zip)";
    private static final String RESTORE_IN_IMAGE = Installation.pipedInNewContainer() + " restore - <scrimp.zip";

    private final CommandContext context;

    BackupCommands(CommandContext context) {
        this.context = context;
    }

    CommandSpec backup() {
        CommandSpec spec = CommandSpecs.create(
                "backup",
                "Saves the configuration and the state of this machine in one file.",
                "",
                "Examples:  sudo scrimp backup scrimp.zip",
                "           " + BACKUP_IN_IMAGE.replace(" backup ", " \\\n             backup "),
                "",
                "You do not need to stop the processes. The file contains the cluster secret and",
                "your private keys, so it is readable only by you. Keep it safe.");
        ConfigFlags flags = new ConfigFlags(spec);
        Supplier<String> file = CommandSpecs.argument(
                spec,
                "FILE",
                "File to write, or - for standard output. An existing file is overwritten only if it is a backup");
        return CommandSpecs.setAction(spec, () -> {
            Path archive = Path.of(file.get());
            LoadedConfig loaded = context.locate(flags);
            List<Path> paths = paths(loaded);
            // Skip certificate files that are symlinks. Such links belong to the program that renews the certificate,
            // and restoring them as regular files would break that program.
            Map<Boolean, List<Path>> certificates = loaded.config().loadBalancer().tls().certificates().stream()
                    .flatMap(certificate -> Stream.of(certificate.chain(), certificate.key()))
                    .distinct()
                    .collect(Collectors.partitioningBy(path -> Installation.CURRENT != Installation.IMAGE
                            && Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
                            && Files.isReadable(path)));
            paths.addAll(certificates.getOrDefault(true, List.of()));
            boolean streams = archive.equals(STANDARD_STREAM);
            if (!streams) {
                checkReplaceable(archive);
            } else if (context.interactive().getAsBoolean()) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "a backup cannot be written to a terminal; redirect it to a file, and pass -T to 'docker compose exec'");
            }
            PrintWriter report = streams ? context.err() : context.out();
            try {
                Backup backup = Backup.take(paths, StateDirectory.usual(), archive, ContainedFile::openFile);
                if (streams) {
                    // Unlike System.out, this stream reports errors such as a full disk.
                    backup.write(new FileOutputStream(FileDescriptor.out));
                } else {
                    backup.write(archive);
                }
                backup.leftOut()
                        .forEach(path -> context.err()
                                .println("scrimp: warning: " + UntrustedText.printable(path.toString())
                                        + " is not a regular file and was skipped"));
                report.println(streams ? "Saved:" : "Saved in " + archive + ":");
                backup.places().forEach(place -> print(report, place.path(), place));
                report.println("Not saved: "
                        + (Installation.CURRENT == Installation.IMAGE ? "the Compose file, .env, /config, " : "")
                        + "your applications' directories and data, and any other files named in the configuration.");
                certificates
                        .getOrDefault(false, List.of())
                        .forEach(path -> report.println("  " + UntrustedText.printable(path.toString())));
                if (!streams && Installation.CURRENT == Installation.IMAGE) {
                    report.println("note: " + archive + " is inside the container; for a file on the host, use: "
                            + BACKUP_IN_IMAGE);
                }
                return ExitCode.OK;
            } catch (IOException e) {
                throw failure("nothing was saved", e, BACKUP_IN_IMAGE);
            }
        });
    }

    private static List<Path> paths(LoadedConfig loaded) {
        List<Path> paths = new ArrayList<>();
        for (Role role : loaded.config().role().map(List::of).orElse(List.of(Role.values()))) {
            paths.addAll(ProcessSearch.directories(loaded, role));
        }
        paths.removeIf(Files::notExists);
        if (paths.isEmpty()) {
            throw new CommandFailure("there is no state in "
                    + ProcessSearch.directories(loaded, Role.LOAD_BALANCER).get(0)
                    + "; run this command " + Installation.CURRENT.withAccess() + ", and pass the same -c FILE"
                    + " that Scrimp uses");
        }
        if (Installation.CURRENT == Installation.IMAGE) {
            // Everything else is mounted from the host, and a restore could not replace it.
            return paths;
        }
        loaded.file().ifPresent(paths::add);
        loaded.config().backend().applicationConfigDir().filter(Files::exists).ifPresent(paths::add);
        if (loaded.file().filter(file -> file.startsWith(PACKAGE_CONFIGURATION)).isPresent()) {
            paths.add(PACKAGE_CONFIGURATION);
        }
        return paths;
    }

    private static void checkReplaceable(Path archive) {
        try {
            if (Files.exists(archive) && !(Files.isRegularFile(archive) && Files.size(archive) == 0)) {
                var unused = Backup.read(archive);
            }
        } catch (IOException e) {
            throw new CommandFailure(archive + " exists and is not a backup; choose another file name");
        }
    }

    CommandSpec restore() {
        CommandSpec spec = CommandSpecs.create(
                "restore",
                "Restores a backup, on the same machine or on a new one.",
                "",
                "Example:  sudo systemctl stop scrimplb scrimplb-backend",
                "          sudo scrimp restore scrimp.zip",
                "          sudo systemctl enable --now scrimplb",
                "Docker:   " + RESTORE_IN_IMAGE,
                "",
                "Files are written to their original paths, so restore only your own backups.",
                "Existing files are kept next to the restored ones.");
        Supplier<String> file =
                CommandSpecs.argument(spec, "FILE", "File created by 'scrimp backup', or - for standard input");
        BooleanSupplier dryRun =
                CommandSpecs.flag(spec, "Only checks the backup, and lists where its files would go", "--dry-run");
        return CommandSpecs.setAction(spec, () -> {
            try {
                Path archive = Path.of(file.get());
                Backup backup = archive.equals(STANDARD_STREAM)
                        ? Backup.read(System.in, "standard input")
                        : Backup.read(archive);
                Restoration restoration = new Restoration(backup, StateDirectory.usual());
                List<String> secrets = changedSecrets(restoration);
                boolean goesBack = hasLaterFormat(restoration);
                List<Path> kept = dryRun.getAsBoolean() ? List.of() : run(restoration);
                context.out()
                        .println((dryRun.getAsBoolean() ? "Would restore" : "Restored") + " the backup of "
                                + backup.made().truncatedTo(ChronoUnit.SECONDS) + ":");
                restoration.steps().forEach(step -> print(context.out(), step.target(), step.place()));
                if (!secrets.isEmpty()) {
                    context.out()
                            .println("Warning: restoring undoes the change of these secrets. If an old value is"
                                    + " compromised, change it again before you start Scrimp LB:");
                    secrets.forEach(place -> context.out().println("  " + UntrustedText.printable(place)));
                }
                if (goesBack) {
                    context.out()
                            .println("Warning: a newer release has written the present state, and this one may not be"
                                    + " able to read its revocations. Check 'scrimp token list' after the start.");
                }
                kept.forEach(path -> context.out().println("The previous files are in " + path));
                if (!dryRun.getAsBoolean()) {
                    context.out()
                            .println(
                                    "Start the load balancer or backend now. Revocations found on this disk were kept,"
                                            + " and applications that you protected after the backup stay closed."
                                            + " If the disk is new, repeat the 'scrimp revoke' commands that you ran after the backup.");
                }
                return ExitCode.OK;
            } catch (IOException e) {
                throw failure("not restored", e, RESTORE_IN_IMAGE);
            }
        });
    }

    private static List<Path> run(Restoration restoration) throws IOException {
        Optional<Path> used = restoration.inUse();
        if (used.isPresent()) {
            throw new CommandFailure("a process is using " + used.get() + "; " + Installation.CURRENT.stopAdvice());
        }
        List<MergedFiles> merged = new ArrayList<>(List.of(
                ClusterIdentity.mergedOnRestore(),
                CredentialStore.mergedOnRestore(),
                GuardTable.mergedOnRestore(),
                LossReports.mergedOnRestore(),
                FileDefaultsTable.mergedOnRestore(),
                SettingsTable.mergedOnRestore()));
        ScrimpModules.ALL.forEach(module -> merged.addAll(module.mergedOnRestore()));
        return restoration.run(merged, ContainedFile::openFile);
    }

    private static boolean hasLaterFormat(Restoration restoration) {
        return restoration.steps().stream()
                .flatMap(step -> Stream.of(Role.values()).map(role -> new StateFormat(step.target(), role)))
                .anyMatch(StateFormat::isLater);
    }

    private static List<String> changedSecrets(Restoration restoration) {
        List<String> places = new ArrayList<>();
        for (Restoration.Step step : restoration.steps()) {
            try {
                places.addAll(ChangedSecrets.find(step, ContainedFile::openFile));
            } catch (IOException e) {
                // A damaged file is a reason to restore, and must not prevent it.
                places.add("any in " + step.target() + ", which could not be compared: " + IoErrorText.text(e));
            }
        }
        return places;
    }

    private static void print(PrintWriter report, Path path, Backup.Place place) {
        report.println("  " + UntrustedText.printable(path.toString()) + " (" + place.files()
                + (place.files() == 1 ? " file)" : " files)"));
    }

    private static CommandFailure failure(String consequence, IOException e, String commandInImage) {
        String advice = e instanceof AccessDeniedException ? "; run this with sudo" : "";
        if (Installation.CURRENT == Installation.IMAGE) {
            advice = "; for a file on the host, use: " + commandInImage;
        }
        String where = e instanceof FileSystemException about ? about.getFile() + ": " : "";
        return new CommandFailure(UntrustedText.printable(consequence + ": " + where + IoErrorText.text(e) + advice));
    }
}
