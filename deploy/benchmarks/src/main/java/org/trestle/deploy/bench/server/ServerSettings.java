package org.trestle.deploy.bench.server;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The server settings that differ between the benchmarks.
 *
 * @param singleAddress whether the server must accept many plaintext clients from a single IP address
 * @param archives whether the server archives messages between accounts (XEP-0313)
 * @param network the third byte of the loopback addresses, which differs between servers of one kind that run together
 * @param users the number of the accounts u0, u1 and so on
 * @param department how many consecutive ones of these accounts are each other's contacts, or 0 if they have none
 */
public record ServerSettings(boolean singleAddress, Archives archives, int network, int users, int department) {
    /** Whether a server archives messages, in its default store. */
    public enum Archives {
        OFF,
        DEFAULT_STORE
    }

    public static final ServerSettings SINGLE_ADDRESS = new ServerSettings(true, Archives.OFF, 0);

    public ServerSettings(boolean singleAddress, Archives archives, int network) {
        this(singleAddress, archives, network, XmppBenchmarkServer.USERS);
    }

    public ServerSettings(boolean singleAddress, Archives archives, int network, int users) {
        this(singleAddress, archives, network, users, 0);
    }

    /** Returns the bare JIDs of the department of an account, including its own. */
    List<String> departmentOf(int user) {
        int first = user - user % department;
        return IntStream.range(first, first + department)
                .mapToObj(i -> "u" + i + "@" + domain())
                .toList();
    }

    /** Returns the address of a node, counted from 0. */
    String host(int node) {
        return "127.0." + network + "." + (node + 1);
    }

    public String domain() {
        return XmppBenchmarkServer.DOMAIN;
    }

    /** Returns the local parts of all accounts. */
    List<String> accounts() {
        return IntStream.range(0, users).mapToObj(i -> "u" + i).toList();
    }
}
