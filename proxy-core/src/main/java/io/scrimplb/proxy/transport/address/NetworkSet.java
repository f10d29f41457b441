package io.scrimplb.proxy.transport.address;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;

/**
 * An immutable set of IP networks. An IPv4 network takes 5 bytes and an IPv6 network 17, also while the set is being
 * built. A lookup is a binary search.
 */
public final class NetworkSet {
    public static final NetworkSet NONE = new NetworkSet(new Table(4), new Table(16));

    /** Contains every address. */
    public static final NetworkSet ALL = parse(List.of("0.0.0.0/0", "::/0"));

    private final Table ipv4;
    private final Table ipv6;

    private NetworkSet(Table ipv4, Table ipv6) {
        this.ipv4 = ipv4;
        this.ipv6 = ipv6;
    }

    /**
     * @param cidrs networks such as {@code 10.0.0.0/8} or {@code fd00::/8}, or single addresses
     * @throws IllegalArgumentException if an entry is invalid
     */
    public static NetworkSet parse(List<String> cidrs) {
        Builder builder = new Builder();
        for (String cidr : cidrs) {
            builder.add(cidr);
        }
        return builder.build();
    }

    public boolean contains(InetAddress address) {
        if (this == NONE) {
            return false;
        }
        byte[] bytes = address.getAddress();
        return (bytes.length == 4 ? ipv4 : ipv6).find(bytes) >= 0;
    }

    /** Returns whether the set has the address as an entry of its own, and in no larger network. */
    public boolean containsAlone(InetAddress address) {
        byte[] bytes = address.getAddress();
        Table table = bytes.length == 4 ? ipv4 : ipv6;
        int row = table.find(bytes);
        return row >= 0 && isSingleAddress(table.network(row));
    }

    /** Returns whether an entry for {@link #parse} stands for exactly one address. */
    public static boolean isSingleAddress(String cidr) {
        return !cidr.contains("/") || cidr.endsWith(cidr.contains(":") ? "/128" : "/32");
    }

    /** Returns the number of networks, not counting those that are part of another network in the set. */
    public int size() {
        return ipv4.rows + ipv6.rows;
    }

    /** Returns one network in CIDR form. The index must be less than {@link #size}. */
    public String network(int index) {
        return index < ipv4.rows ? ipv4.network(index) : ipv6.network(index - ipv4.rows);
    }

    /** Returns the approximate amount of heap that the set occupies. */
    public long memoryBytes() {
        return ipv4.memoryBytes() + ipv6.memoryBytes();
    }

    /** Collects networks in any order. A builder is not thread-safe. */
    public static final class Builder {
        private Table ipv4 = new Table(4);
        private Table ipv6 = new Table(16);

        /**
         * Adds a network in CIDR form or a single address. Host names are never looked up.
         *
         * @throws IllegalArgumentException if the text is invalid; the message quotes the text
         */
        public Builder add(String cidr) {
            IpNetwork network = IpNetwork.parse(cidr)
                    .orElseThrow(() -> new IllegalArgumentException("not a network in CIDR form: " + cidr));
            byte[] address = network.address().getAddress();
            (address.length == 4 ? ipv4 : ipv6).add(address, network.prefixLength());
            return this;
        }

        /** Returns the approximate amount of heap that the collected networks occupy. */
        public long memoryBytes() {
            return ipv4.memoryBytes() + ipv6.memoryBytes();
        }

        /** Returns the set, which is {@link #NONE} if nothing was added, and leaves the builder empty. */
        public NetworkSet build() {
            ipv4.sortAndMerge();
            ipv6.sortAndMerge();
            NetworkSet set = new NetworkSet(ipv4, ipv6);
            ipv4 = new Table(4);
            ipv6 = new Table(16);
            return set.size() == 0 ? NONE : set;
        }
    }

    /**
     * The networks of one address family. A row consists of a network's first address and its prefix length. Rows are
     * stored in pages and sorted in place, so that a large table never needs a second copy of itself on a small heap.
     */
    private static final class Table {
        private static final int PAGE_ROWS = 1024;

        private final int addressBytes;
        private final int rowBytes;
        private byte[][] pages = {};
        private int rows;

        Table(int addressBytes) {
            this.addressBytes = addressBytes;
            this.rowBytes = addressBytes + 1;
        }

        long memoryBytes() {
            return (long) rows * rowBytes;
        }

        void add(byte[] address, int prefixBits) {
            int at = offset(rows);
            if (at == 0) {
                pages = Arrays.copyOf(pages, pages.length + 1);
                pages[pages.length - 1] = new byte[rowBytes];
            } else if (at == page(rows).length) {
                pages[pages.length - 1] = Arrays.copyOf(page(rows), 2 * at);
            }
            byte[] page = page(rows++);
            for (int i = 0; i * 8 < prefixBits; i++) {
                page[at + i] = (byte) (address[i] & mask(prefixBits, i));
            }
            page[at + addressBytes] = (byte) prefixBits;
        }

        String network(int row) {
            int end = offset(row) + addressBytes;
            return NetUtil.bytesToIpAddress(Arrays.copyOfRange(page(row), offset(row), end)) + "/"
                    + (page(row)[end] & 0xff);
        }

        /** Returns the row that contains an address, or -1. */
        int find(byte[] address) {
            int low = 0;
            int high = rows - 1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                int position = locate(address, 0, middle);
                if (position == 0) {
                    return middle;
                } else if (position < 0) {
                    high = middle - 1;
                } else {
                    low = middle + 1;
                }
            }
            return -1;
        }

        /** Sorts the rows by heapsort, and drops each network that is part of another. The rest cannot overlap. */
        void sortAndMerge() {
            for (int row = rows / 2 - 1; row >= 0; row--) {
                siftDown(row, rows);
            }
            for (int end = rows - 1; end > 0; end--) {
                swap(0, end);
                siftDown(0, end);
            }
            int kept = 0;
            for (int row = 0; row < rows; row++) {
                if (kept == 0 || locate(page(row), offset(row), kept - 1) != 0) {
                    swap(row, kept++);
                }
            }
            rows = kept;
            pages = Arrays.copyOf(pages, (rows + PAGE_ROWS - 1) / PAGE_ROWS);
        }

        /** Returns a negative number, zero or a positive number if an address is below, in or above a row's network. */
        private int locate(byte[] address, int from, int row) {
            byte[] page = page(row);
            int at = offset(row);
            int prefixBits = page[at + addressBytes] & 0xff;
            for (int i = 0; i * 8 < prefixBits; i++) {
                int difference = (address[from + i] & mask(prefixBits, i)) - (page[at + i] & 0xff);
                if (difference != 0) {
                    return difference;
                }
            }
            return 0;
        }

        private static int mask(int prefixBits, int byteIndex) {
            return (0xff00 >> Math.min(8, prefixBits - 8 * byteIndex)) & 0xff;
        }

        private void siftDown(int start, int end) {
            int parent = start;
            while (2 * parent + 1 < end) {
                int left = 2 * parent + 1;
                int child = left + 1 < end && precedes(left, left + 1) ? left + 1 : left;
                if (!precedes(parent, child)) {
                    return;
                }
                swap(parent, child);
                parent = child;
            }
        }

        private boolean precedes(int first, int second) {
            int a = offset(first);
            int b = offset(second);
            return Arrays.compareUnsigned(page(first), a, a + rowBytes, page(second), b, b + rowBytes) < 0;
        }

        private void swap(int first, int second) {
            byte[] firstPage = page(first);
            byte[] secondPage = page(second);
            int a = offset(first);
            int b = offset(second);
            for (int i = 0; i < rowBytes; i++) {
                byte saved = firstPage[a + i];
                firstPage[a + i] = secondPage[b + i];
                secondPage[b + i] = saved;
            }
        }

        private byte[] page(int row) {
            return pages[row / PAGE_ROWS];
        }

        private int offset(int row) {
            return row % PAGE_ROWS * rowBytes;
        }
    }
}
