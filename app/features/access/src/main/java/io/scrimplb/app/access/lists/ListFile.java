package io.scrimplb.app.access.lists;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.app.platform.config.file.FileStamp;
import io.scrimplb.io.Lookalikes;
import io.scrimplb.io.Utf8Text;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.transport.address.IpNetwork;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/**
 * Reads a file with one address or network per line. A comment begins with {@code #} or {@code ;}. Errors never quote the
 * contents, because the path might lead to a secret. Not thread-safe.
 */
final class ListFile {
    static final int MAX_NETWORKS = 500_000;

    /** Leaves room for a comment beside each network. */
    static final int MAX_BYTES = 64 << 20;

    /** The longest IPv6 network has 49 characters; the rest allows for spaces that align comments. */
    private static final int MAX_ENTRY_CHARS = 256;

    /** The UTF-8 byte order mark, with one character for each byte. */
    private static final String BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

    /**
     * A file that has passed {@link #check}.
     *
     * @param stamp the file's metadata, and its path with symbolic links resolved
     * @param base the allowed directory that contains the file; empty if the file may be anywhere
     */
    record Checked(FileStamp stamp, Optional<Path> base) {
        /** Reads the file, and gives up at its first fault, or as soon as its networks need more than {@code heapBytes}. */
        NetworkSet read(long heapBytes) throws IOException {
            return parseWith(new ListFile(heapBytes, true)).result().whole();
        }

        /** Reads the valid lines. Returns empty if the file has changed since the check. */
        Optional<Contents> readIfUnchanged(long heapBytes) throws IOException {
            try {
                Contents contents = parseWith(new ListFile(heapBytes, true)).result();
                return stamp.isCurrent() ? Optional.of(contents) : Optional.empty();
            } catch (UnusableException e) {
                if (stamp.isCurrent()) {
                    throw e;
                }
                return Optional.empty();
            }
        }

        /** Parses the file without keeping its networks, and returns the heap that {@link #read} will need. */
        long measure() throws IOException {
            return parseWith(new ListFile(Long.MAX_VALUE, false)).neededBytes;
        }

        /** Refuses a symbolic link that has appeared below {@code base} since the check. */
        private ListFile parseWith(ListFile parser) throws IOException {
            try (InputStream in = base.isEmpty()
                    ? Files.newInputStream(stamp.file())
                    : Channels.newInputStream(ContainedFile.openConfiguredFile(base.get(), stamp.file()))) {
                parser.parse(in);
                return parser;
            }
        }
    }

    /**
     * What a file says.
     *
     * @param networks those of the valid lines
     * @param fault the first reason to think that some networks are missing
     */
    record Contents(NetworkSet networks, Optional<String> fault) {
        NetworkSet whole() throws UnusableException {
            if (fault.isPresent()) {
                throw new UnusableException(fault.get());
            }
            return networks;
        }
    }

    /** Thrown if a list cannot be used. The message is a sentence without its full stop. */
    static final class UnusableException extends IOException {
        private static final long serialVersionUID = 1;

        UnusableException(String reason) {
            super(reason);
        }
    }

    private final NetworkSet.Builder builder = new NetworkSet.Builder();
    private final long heapBytes;
    private final boolean keepsNetworks;
    private long neededBytes;
    private int line = 1;
    private int networks;
    private Optional<String> fault = Optional.empty();

    private ListFile(long heapBytes, boolean keepsNetworks) {
        this.heapBytes = heapBytes;
        this.keepsNetworks = keepsNetworks;
    }

    /** Checks a file without opening it, because opening a named pipe would block. */
    static Checked check(Path named, AllowedDirs allowedDirs) throws IOException {
        Path file = named.toRealPath();
        AllowedDirs allowed = allowedDirs.forStorage(named);
        // The base is the file itself if it may be anywhere, or if allowed-dirs names the file.
        Optional<Path> base = Optional.of(allowed.base(file)).filter(directory -> !directory.equals(file));
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        if (!attributes.isRegularFile()) {
            throw new UnusableException("It is not a regular file");
        } else if (!Files.isReadable(file)) {
            throw new UnusableException("The load balancer's user has no permission to read the file");

        } else if (attributes.size() > MAX_BYTES) {
            throw tooLarge();
        }
        return new Checked(FileStamp.of(file, attributes), base);
    }

    /** Reads a file, and gives up as soon as its networks need more than {@code heapBytes}. */
    static NetworkSet read(Path file, long heapBytes) throws IOException {
        return check(file, AllowedDirs.ANY).read(heapBytes);
    }

    /** Returns a set in the format that {@link #read} accepts. The text is generated while it is being read. */
    @SuppressWarnings("InputStreamSlowMultibyteRead") // The bytes come from memory.
    static InputStream contents(String comment, NetworkSet networks) {
        return new InputStream() {
            private String text = "# " + comment + "\n";
            private int position;
            private int nextNetwork;

            @Override
            public int read() {
                if (position == text.length() && nextNetwork < networks.size()) {
                    text = networks.network(nextNetwork++) + "\n";
                    position = 0;
                }
                return position < text.length() ? text.charAt(position++) : -1;
            }
        };
    }

    private void parse(InputStream in) throws IOException {
        StringBuilder entry = new StringBuilder();
        byte[] buffer = new byte[8192];
        boolean inComment = false;
        boolean hasComment = false;
        long total = 0;
        char previous = 0;
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
            total += count;
            if (total > MAX_BYTES) {
                throw tooLarge();
            }
            for (int i = 0; i < count; i++) {
                char next = (char) (buffer[i] & 0xff);
                if (next == 0) {
                    throw new UnusableException("It " + Utf8Text.IS_UTF_16);
                } else if (next == '\n' || next == '\r') {
                    add(entry.toString());
                    entry.setLength(0);
                    inComment = false;
                    line += next == '\n' && previous == '\r' ? 0 : 1;
                } else if (next == '#' || next == ';') {
                    inComment = true;
                    hasComment = true;
                } else if (!inComment && entry.append(next).length() > MAX_ENTRY_CHARS) {
                    throw new UnusableException(invalidLine(""));
                }
                previous = next;
            }
        }
        if (!inComment && looksCutOff(entry.toString().strip())) {
            noteFault("The file seems to end in the middle of line " + line);
        } else {
            add(entry.toString());
        }
        if (networks == 0 && !hasComment) {
            noteFault("The file is empty; if that is intended, add a comment such as '# empty'");
        }
    }

    private void noteFault(String reason) {
        fault = fault.or(() -> Optional.of(reason));
    }

    private Contents result() {
        return new Contents(builder.build(), fault);
    }

    /** Detects a lost digit, which would turn {@code 203.0.113.0/24} into a quarter of the internet. */
    private static boolean looksCutOff(String lastLine) {
        return IpNetwork.parse(lastLine)
                .filter(written -> !new AddressRange(written.address(), written.prefixLength())
                        .network()
                        .equals(written.address()))
                .isPresent();
    }

    private void add(String text) throws UnusableException {
        String entry = text.replace(BYTE_ORDER_MARK, "").strip();
        if (entry.isEmpty()) {
            return;
        }
        try {
            neededBytes = keepsNetworks
                    ? builder.add(entry).memoryBytes()
                    : neededBytes + new NetworkSet.Builder().add(entry).memoryBytes();
        } catch (IllegalArgumentException quotesTheEntry) {
            noteFault(invalidLine(entry));
        }
        // Invalid lines count too, which limits the time spent on a file that is no list.
        if (++networks > MAX_NETWORKS) {
            throw new UnusableException("The file has more than " + MAX_NETWORKS + " networks");
        } else if (neededBytes > heapBytes) {
            throw needsMoreThan(heapBytes);
        }
    }

    static UnusableException needsMoreThan(long heapBytes) {
        return new UnusableException("The file needs more than the " + heapBytes / 1000
                + " kB of memory that are left for lists; shorten it, or raise limits.memory"
                + " and any container memory limit");
    }

    private String invalidLine(String bytes) {
        String text = new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        return "Line " + line + " is not an address or a network"
                + Lookalikes.firstIn(text).map(name -> ", and contains " + name).orElse("");
    }

    private static UnusableException tooLarge() {
        return new UnusableException("The file is larger than " + (MAX_BYTES >> 20) + " MiB");
    }
}
