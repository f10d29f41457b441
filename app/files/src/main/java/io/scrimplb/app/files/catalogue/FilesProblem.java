package io.scrimplb.app.files.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.error;

import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;

/** The problems of static sites and PHP applications. */
public enum FilesProblem implements ProblemCode {
    DIRECTORY_UNREADABLE(error(
            Subject.APPLICATION,
            "The directory of {name} cannot be read",
            "{machine} cannot serve {directory} ({error}).",
            "Create the directory, and allow the user {user} to read it.")),
    DISK_NOT_RESPONDING(error(
            Subject.APPLICATION,
            "The disk of {name} is not responding",
            "{machine} has been waiting for {directory} for more than 10 seconds, so requests get 503.",
            "Check the disk or the network mount, for example with dmesg.")),
    FALLBACK_FILE_MISSING(error(
            Subject.APPLICATION,
            "The fallback file of {name} is missing",
            "{machine} has no file {file} in {directory}.",
            "Create the file, or correct the fallback setting.")),
    FILE_UNREADABLE(error(
            Subject.APPLICATION,
            "A file of {name} cannot be read",
            "{machine} cannot read a file in {directory} ({error}).",
            "Check the disk and the limit on open files (ulimit -n).")),
    TEMPORARY_SPACE_EXHAUSTED(error(
            Subject.APPLICATION,
            "{name} has run out of temporary space",
            "{machine} {error}.",
            "Free some space in that directory.")),
    PHP_UNREACHABLE(error(
            Subject.APPLICATION,
            "PHP is not available for {name}",
            "{machine} cannot reach php-fpm at {address} ({error}), so requests for scripts get 502.",
            "Start php-fpm, or correct files.php."));

    private final Definition definition;

    FilesProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
