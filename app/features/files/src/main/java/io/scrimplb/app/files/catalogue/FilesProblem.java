package io.scrimplb.app.files.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.unknown;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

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
            "{machine} has been trying to read {directory} for more than 10 seconds, so requests get 503.",
            "Check the disk or the network mount, for example with dmesg.")),
    FALLBACK_FILE_MISSING(error(
            Subject.APPLICATION,
            "The fallback file of {name} is missing",
            "{machine} has no file {file} in {directory}.",
            "Create the file, or correct the fallback setting.")),
    LINK_NOT_FOLLOWED(warning(
            Subject.APPLICATION,
            "A symbolic link of {name} is not followed",
            "The symbolic link {link} is not followed, because its target {target} is outside the"
                    + " served directory.",
            "To follow the link, add the target's directory to files.follow-links. Add it to"
                    + " allowed-dirs as well if the application has a file of its own or uses"
                    + " 'follow-links: true'.")),
    SCRIPT_NOT_RUN(warning(
            Subject.APPLICATION,
            "A script of {name} is not run",
            "A script in {directory} got 403, because files.no-scripts-in covers it. By default, that key covers every directory named uploads.",
            "If visitors cannot put files there, list only the other directories, or write 'no-scripts-in: []'.")),
    HTACCESS_UNREADABLE(warning(
            Subject.APPLICATION,
            "An .htaccess file of {name} cannot be read",
            "Requests for {directory} get 403, because its .htaccess cannot be read ({error}).",
            "If the directory is meant to be public, correct the file, make it readable or remove it.")),
    HTACCESS_RULES_UNSUPPORTED(warning(
            Subject.APPLICATION,
            "An .htaccess file of {name} has unsupported rules",
            "{directory}/.htaccess has access rules that Scrimp cannot evaluate ({lines}), so everything"
                    + " that they cover gets 403."
                    + " Rules that only test the query string or look for attack patterns are ignored instead.",
            "Replace these rules with filters such as 'auth', 'allow' and 'deny', and remove them from"
                    + " the file.")),
    HTACCESS_SEARCH_INCOMPLETE(unknown(
            Subject.APPLICATION,
            "{directory} is too large to be searched completely for .htaccess files.",
            "Check manually whether deeper directories contain .htaccess files with access rules.")),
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
    PHP_NOT_CONFIGURED(warning(
            Subject.APPLICATION,
            "The scripts of {name} are not run",
            "Requests for the PHP scripts in {directory} are refused, because PHP is not configured.",
            "To run them, set files.php, or use 'scrimp add' with --php.")),
    PHP_SCRIPTS_NOT_FOUND(error(
            Subject.APPLICATION,
            "PHP does not find the scripts of {name}",
            "The PHP server finds no script in {directory}, so requests for scripts get 404.",
            "If php-fpm sees the site at another path, as in a container, set files.php-root to that path. Otherwise,"
                    + " allow the user of php-fpm to read the directory.")),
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
