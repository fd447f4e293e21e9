package org.trestle.deploy.bench.server;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The server settings that differ between the benchmarks.
 *
 * @param singleAddress whether the server must accept many plaintext clients from a single IP address. Such a server
 *     also has the accounts with rosters ({@link RosterBenchmarkAccounts}).
 * @param archives whether and where the server archives messages between accounts (XEP-0313)
 * @param site 1 or 2 for the two servers that federate with each other, or 0 for a server without federation
 * @param users the number of the accounts u0, u1 and so on
 * @param department how many consecutive ones of these accounts are each other's contacts, or 0 if they have none
 */
public record ServerSettings(boolean singleAddress, Archives archives, int site, int users, int department) {
    /** The store for archived messages. Trestle's default store is SQLite. */
    public enum Archives {
        OFF,
        DEFAULT_STORE,
        SQLITE
    }

    public static final ServerSettings SINGLE_ADDRESS = new ServerSettings(true, Archives.OFF, 0);
    public static final ServerSettings WITHOUT_ARCHIVES = new ServerSettings(false, Archives.OFF, 0);

    public ServerSettings(boolean singleAddress, Archives archives, int site) {
        this(singleAddress, archives, site, XmppBenchmarkServer.USERS);
    }

    public ServerSettings(boolean singleAddress, Archives archives, int site, int users) {
        this(singleAddress, archives, site, users, 0);
    }

    /** Returns the bare JIDs of the department of an account, including its own. */
    List<String> departmentOf(int user) {
        int first = user - user % department;
        return IntStream.range(first, first + department)
                .mapToObj(i -> "u" + i + "@" + domain())
                .toList();
    }

    boolean federates() {
        return site != 0;
    }

    /** Returns the settings of the server with which this one federates. */
    ServerSettings remote() {
        return new ServerSettings(singleAddress, archives, 3 - site, users);
    }

    /** Returns the address of a node, counted from 0. */
    String host(int node) {
        return "127.0." + site + "." + (node + 1);
    }

    /**
     * Returns the XMPP domain. With federation, the domain is the server's IP address, so that the other server can
     * reach it without DNS.
     */
    public String domain() {
        return federates() ? host(0) : XmppBenchmarkServer.DOMAIN;
    }

    /** Returns the local parts of all accounts. */
    List<String> accounts() {
        return Stream.concat(
                        IntStream.range(0, users).mapToObj(i -> "u" + i),
                        IntStream.range(0, singleAddress ? RosterBenchmarkAccounts.COUNT : 0)
                                .mapToObj(RosterBenchmarkAccounts::name))
                .toList();
    }
}
