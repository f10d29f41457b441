package io.scrimplb.app.core.cli;

import io.scrimplb.app.core.process.Worker;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import sun.misc.Signal;

/**
 * Full-screen access to the terminal. It uses ECMA-48 control sequences and the standard Unix program {@code stty},
 * because the JDK can neither read single keys nor determine the terminal size. The terminal is restored when the
 * process exits for any reason other than SIGKILL. Not thread-safe.
 */
public final class Terminal implements AutoCloseable {
    /** A pseudo key that signals a change of the terminal size. */
    static final char RESIZED = 0;

    private static final File DEVICE = new File("/dev/tty");
    private static final String ESCAPE = "\u001b[";
    /** Hides the cursor and switches to the alternate screen, which preserves the shell's output. */
    private static final String ENTER = ESCAPE + "?1049h" + ESCAPE + "?25l";

    private static final String LEAVE = ESCAPE + "?25h" + ESCAPE + "?1049l";
    private static final String HOME = ESCAPE + "H";
    private static final String REST_OF_LINE = ESCAPE + "K";
    private static final String REST_OF_SCREEN = ESCAPE + "J";

    private final PrintWriter out;
    private final String savedModes;
    private final BlockingQueue<Character> keys = new LinkedBlockingQueue<>();
    private final AtomicBoolean left = new AtomicBoolean();
    private final Thread atExit = new Thread(this::leave, "scrimp-terminal-exit");
    private int rows = 24;
    private int columns = 80;

    private Terminal(PrintWriter out, String savedModes) {
        this.out = out;
        this.savedModes = savedModes;
    }

    /**
     * Switches the terminal to full-screen mode.
     *
     * @throws IOException if the process has no terminal or {@code stty} is unavailable
     */
    public static Terminal open(PrintWriter out) throws IOException {
        Terminal terminal = new Terminal(out, stty("-g").strip());
        // Register the hook that restores the terminal before changing any modes, because a signal may end the process
        // at any time.
        Runtime.getRuntime().addShutdownHook(terminal.atExit);
        // Turn off line buffering and echo. Ctrl-C still works. Disable Ctrl-Z, which would return to the shell with
        // the cursor still hidden.
        stty("-icanon", "-echo", "min", "1", "time", "0", "susp", "undef");
        out.print(ENTER);
        out.flush();
        terminal.measure();
        terminal.readKeys();
        return terminal;
    }

    /** Restores the previous terminal modes when closed. */
    public interface Modes extends AutoCloseable {
        @Override
        void close() throws IOException;
    }

    /**
     * Disables echo until the returned object is closed or the process exits. Returns empty if standard input is not a
     * terminal.
     */
    public static Optional<Modes> hideInput() throws IOException {
        String saved;
        try {
            saved = stty(ProcessBuilder.Redirect.INHERIT, "-g").strip();
        } catch (IOException noTerminal) {
            return Optional.empty();
        }
        Modes modes = () -> stty(ProcessBuilder.Redirect.INHERIT, saved);
        atExit(() -> {
            try {
                modes.close();
            } catch (IOException e) {
                // The terminal is gone.
                return;
            }
        });
        stty(ProcessBuilder.Redirect.INHERIT, "-echo");
        return Optional.of(modes);
    }

    /** Registers a task to run when the process exits, including on Ctrl-C or a terminal hangup. */
    public static void atExit(Runnable task) {
        Runtime.getRuntime().addShutdownHook(new Thread(task, "scrimp-terminal-exit"));
    }

    private void readKeys() throws IOException {
        InputStream input = new FileInputStream(DEVICE);
        var unused = Worker.runOnce("keys", () -> {
            try (input) {
                for (int key = input.read(); key > 0; key = input.read()) {
                    keys.add((char) key);
                }
            } catch (IOException e) {
                // The terminal is gone. SIGHUP will end the process.
                return;
            }
        });
        Signal.handle(new Signal("WINCH"), signal -> keys.add(RESIZED));
    }

    /**
     * Waits for a key press, a change of the terminal size, or the timeout, whichever comes first.
     *
     * @return the key, or {@link #RESIZED} if no key was pressed. The result does not distinguish a resize from a
     *     timeout
     */
    public char key(long millis) throws InterruptedException {
        Character key = keys.poll(millis, TimeUnit.MILLISECONDS);
        if (key != null && key == RESIZED) {
            measure();
        }
        return key == null ? RESIZED : key;
    }

    private void measure() {
        try {
            String[] size = stty("size").strip().split(" ", -1);
            // A size of 0 means unknown, as on a serial line.
            rows = positive(size[0], rows);
            columns = positive(size[1], columns);
        } catch (IOException | ArrayIndexOutOfBoundsException | NumberFormatException e) {
            // Keeps the last size.
            return;
        }
    }

    private static int positive(String text, int otherwise) {
        int number = Integer.parseInt(text);
        return number > 0 ? number : otherwise;
    }

    public int rows() {
        return rows;
    }

    public int columns() {
        return columns;
    }

    /** Replaces the screen in one write, so that nothing flickers. Lines that do not fit are left out. */
    public void show(List<String> lines) {
        StringBuilder screen = new StringBuilder(HOME);
        int shown = Math.min(rows, lines.size());
        for (int i = 0; i < shown; i++) {
            // No line end after the last row, because the terminal would scroll.
            screen.append(i == 0 ? "" : "\r\n")
                    .append(TextTable.cut(lines.get(i), columns))
                    .append(REST_OF_LINE);
        }
        out.print(screen.append(shown < rows ? REST_OF_SCREEN : ""));
        out.flush();
    }

    private void leave() {
        if (left.compareAndSet(false, true)) {
            out.print(LEAVE);
            out.flush();
            try {
                stty(savedModes);
            } catch (IOException e) {
                // The terminal is gone.
                return;
            }
        }
    }

    @Override
    public void close() {
        leave();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException ending) {
            // The shutdown hook is already running.
            return;
        }
    }

    private static String stty(String... arguments) throws IOException {
        return stty(ProcessBuilder.Redirect.from(DEVICE), arguments);
    }

    private static String stty(ProcessBuilder.Redirect terminal, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("stty"));
        command.addAll(Arrays.asList(arguments));
        Process process = new ProcessBuilder(command)
                .redirectInput(terminal)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        try {
            if (process.waitFor() != 0) {
                throw new IOException("stty " + String.join(" ", arguments) + " failed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
        return said;
    }
}
