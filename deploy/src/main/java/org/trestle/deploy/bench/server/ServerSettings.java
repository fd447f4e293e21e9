package org.trestle.deploy.bench.server;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The settings that differ between the benchmarks.
 *
 * @param singleAddress whether the server must accept clients without TLS that all come from one address. Such a server
 *     also has the {@link RosterAccounts}.
 * @param archives whether and where the server archives messages between accounts (XEP-0313)
 */
public record ServerSettings(boolean singleAddress, Archives archives) {
    /** The store for archived messages. Trestle's default store is SQLite. */
    public enum Archives {
        OFF,
        DEFAULT_STORE,
        SQLITE
    }

    public static final ServerSettings SINGLE_ADDRESS = new ServerSettings(true, Archives.OFF);
    public static final ServerSettings WITHOUT_ARCHIVES = new ServerSettings(false, Archives.OFF);

    /** Returns the local parts of all accounts. */
    List<String> accounts() {
        return Stream.concat(
                        IntStream.range(0, XmppBenchmarkServer.USERS).mapToObj(i -> "u" + i),
                        IntStream.range(0, singleAddress ? RosterAccounts.COUNT : 0)
                                .mapToObj(RosterAccounts::name))
                .toList();
    }
}
