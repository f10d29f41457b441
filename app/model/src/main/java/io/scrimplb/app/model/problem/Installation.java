package io.scrimplb.app.model.problem;

import java.util.Locale;

/** How Scrimp LB was installed, and the advice that depends on it. Advice is a clause without a final period. */
public enum Installation {
    /** The plain jar, or the archive if it is only unpacked. */
    JAR,
    /** The Debian package or the installed archive, which both come with systemd services. */
    PACKAGE,
    /** The container image. Advice assumes that its Compose service is named {@code lb}. */
    IMAGE;

    /** The installation of this process, which the launcher script names in a system property. */
    public static final Installation CURRENT =
            valueOf(System.getProperty("scrimp.installation", "jar").toUpperCase(Locale.ROOT));

    /** Returns what the operator types on the machine to run a command, such as {@code status}. */
    public String command(String arguments) {
        return switch (this) {
            case JAR -> "scrimp " + arguments;
            case PACKAGE -> "sudo scrimp " + arguments;
            case IMAGE -> "docker compose exec lb scrimp " + arguments;
        };
    }

    /** Completes "run this command …" so that the command may access the running process and its state. */
    public String withAccess() {
        return switch (this) {
            case JAR -> "as the user that runs Scrimp LB or with sudo";
            case PACKAGE -> "with sudo";
            case IMAGE -> "in the running container, with 'docker compose exec lb scrimp'";
        };
    }

    /** Says how to start a load balancer. */
    public String startAdvice() {
        return "start one with '" + (this == IMAGE ? "docker compose up -d" : command("lb")) + "'";
    }

    /** Says how to stop the running process. */
    public String stopAdvice() {
        return switch (this) {
            case JAR -> "stop it first";
            case PACKAGE -> "stop it first with 'sudo systemctl stop scrimplb scrimplb-backend'";
            case IMAGE -> "stop it first with 'docker compose stop lb', and use 'docker compose run --rm -T lb'";
        };
    }

    /** Says how to restart a load balancer with the least interruption. */
    public String restartAdvice() {
        return switch (this) {
            case JAR ->
                "to restart a load balancer without losing requests, run 'scrimp lb --replace' with the usual flags";
            case PACKAGE ->
                "to restart the load balancer without losing requests, run 'sudo systemctl reload scrimplb'";
            case IMAGE -> "to restart the load balancer, run 'docker compose restart lb'";
        };
    }

    /** Says how to raise the limit on open files. */
    public String openFilesAdvice(long needed) {
        return switch (this) {
            case JAR -> "ulimit -n " + needed;
            case PACKAGE -> "LimitNOFILE=" + needed + " in the systemd unit";
            case IMAGE -> "'ulimits: {nofile: " + needed + "}' in the Compose file";
        };
    }
}
