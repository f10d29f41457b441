package io.scrimplb.app.model.problem;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/** How Scrimp LB was installed, and the advice that depends on it. Advice is a clause without a final period. */
public enum Installation {
    /** The plain jar, or the archive if it is only unpacked. */
    JAR,
    /** The Debian package or the installed archive, which both come with systemd services. */
    PACKAGE,
    /** The container image. Advice is for the Compose service {@code lb}, unless {@link #CONTAINER_VARIABLE} is set. */
    IMAGE;

    /** The installation of this process, which the launcher script names in a system property. */
    public static final Installation CURRENT =
            valueOf(System.getProperty("scrimp.installation", "jar").toUpperCase(Locale.ROOT));

    /** The environment variable that tells a container its name if it was started with {@code docker run}. */
    public static final String CONTAINER_VARIABLE = "SCRIMPLB_CONTAINER";

    private static final Optional<String> CONTAINER =
            Optional.ofNullable(System.getenv(CONTAINER_VARIABLE)).map(QuotedText::forShell);

    /** Returns what the operator types on the machine to run a command, such as {@code status}. */
    public String command(String arguments) {
        return switch (this) {
            case JAR -> "scrimp " + arguments;
            case PACKAGE -> "sudo scrimp " + arguments;
            case IMAGE -> docker("exec") + " scrimp " + arguments;
        };
    }

    /** Like {@link #command}, for a command that runs while Scrimp LB is stopped. */
    public String commandWhileStopped(String arguments) {
        return this == IMAGE ? pipedInNewContainer() + " " + arguments : command(arguments);
    }

    /** Completes "run this command …" so that the command may access the running process and its state. */
    public String withAccess() {
        return switch (this) {
            case JAR -> "as the user that runs Scrimp LB or with sudo";
            case PACKAGE -> "with sudo";
            case IMAGE -> "in the running container, with '" + docker("exec") + " scrimp'";
        };
    }

    /** Says how to start a load balancer. */
    public String startAdvice() {
        String inImage = CONTAINER.isPresent() ? docker("start") : "docker compose up -d";
        return "start one with '" + (this == IMAGE ? inImage : command("lb")) + "'";
    }

    /** Says how to stop the running process. */
    public String stopAdvice() {
        return switch (this) {
            case JAR -> "stop it first";
            case PACKAGE -> "stop it first with 'sudo systemctl stop scrimplb scrimplb-backend'";
            case IMAGE -> "stop it first with '" + docker("stop") + "', and use '" + pipedInNewContainer() + "'";
        };
    }

    /** Says how to restart a load balancer with the least interruption. */
    public String restartAdvice() {
        return switch (this) {
            case JAR ->
                "to restart a load balancer without losing requests, run 'scrimp lb --replace' with the usual flags";
            case PACKAGE ->
                "to restart the load balancer without losing requests, run 'sudo systemctl reload scrimplb'";
            case IMAGE -> "to restart the load balancer, run '" + docker("restart") + "'";
        };
    }

    /** Says how to give a running load balancer another flag, such as {@code --docker}. */
    public String flagAdvice(String flag) {
        return switch (this) {
            case JAR -> "repeat your 'scrimp lb' command with all its flags, and add " + flag + " --replace";
            case PACKAGE -> "run '" + command("lb " + flag) + "'";
            case IMAGE -> "add " + flag + " to 'command' in the Compose file, and run 'docker compose up -d'";
        };
    }

    /** Names the configuration file that a process without one would find. */
    public String configurationFile() {
        return switch (this) {
            case JAR -> "scrimp.yaml in the directory where you start Scrimp LB";
            case PACKAGE -> "/etc/scrimplb/scrimp.json";
            case IMAGE -> "config/scrimp.yaml beside the Compose file";
        };
    }

    /** Says how to make a missing or unreadable directory available to the running process. */
    public String directoryAdvice(Path directory) {
        if (this != IMAGE) {
            return "create it, or make it readable for the user that runs the process";
        }
        String volume = directory + ":" + directory + ":ro";
        return "make it readable by everybody, and mount it: "
                + (CONTAINER.isPresent()
                        ? "add '-v " + QuotedText.forShell(volume) + "' to 'docker run'"
                        : overrideAdvice("volumes", volume));
    }

    /** Says how to let the load balancer read a secret file, without letting everybody read it. */
    public String secretFileAdvice(Path file) {
        String group = switch (this) {
            case JAR -> System.getProperty("user.name");
            case PACKAGE -> "scrimplb";
            case IMAGE -> "10001";
        };
        // A container does not know where a mounted file is on the host.
        String path = String.valueOf(this == IMAGE ? file.getFileName() : file.toAbsolutePath());
        return "run 'sudo chgrp " + QuotedText.forShell(group) + " " + QuotedText.forShell(path)
                + " && sudo chmod g+r " + QuotedText.forShell(path) + "'"
                + (this == IMAGE ? " in the file's directory on the host" : "")
                + ", and make sure that this group may enter the directories above the file"
                + (this == PACKAGE ? ", which must not be in a home directory" : "");
    }

    /** Says how to publish a port of this process's container at the same port of the host. */
    public static String portAdvice(int port, boolean udp) {
        String mapping = port + ":" + port + (udp ? "/udp" : "");
        return CONTAINER.isPresent() ? "add '-p " + mapping + "' to 'docker run'" : overrideAdvice("ports", mapping);
    }

    /** Says how to add an item to a list of the Compose service, such as {@code ports}. */
    private static String overrideAdvice(String key, String item) {
        return "add '" + key + ": [\"" + item
                + "\"]' to the service lb in compose.override.yaml, and run 'docker compose up -d'";
    }

    /** Says how to raise the limit on open files. */
    public String openFilesAdvice(long needed) {
        return switch (this) {
            case JAR -> "ulimit -n " + needed;
            case PACKAGE -> "LimitNOFILE=" + needed + " in the systemd unit";
            case IMAGE ->
                CONTAINER.isPresent()
                        ? "'--ulimit nofile=" + needed + "' for 'docker run'"
                        : "'ulimits: {nofile: " + needed + "}' in the Compose file";
        };
    }

    /** Returns the beginning of a command that runs without a terminal in the running container. */
    public static String pipedInContainer() {
        return docker(CONTAINER.isPresent() ? "exec" : "-p scrimp exec -T") + " scrimp";
    }

    /** Returns the beginning of a command that runs without a terminal on the volumes of the stopped container. */
    public static String pipedInNewContainer() {
        return CONTAINER
                .map(name -> "docker run --rm -i --volumes-from " + name + " scrimp-lb")
                .orElse("docker compose run --rm -T lb");
    }

    private static String docker(String verb) {
        return CONTAINER.map(name -> "docker " + verb + " " + name).orElse("docker compose " + verb + " lb");
    }
}
