package org.trestle.deploy.bench.server;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The accounts f0, f1, and so on, arranged in a ring. Each has its {@value #CONTACTS_PER_SIDE} neighbors in both directions as
 * contacts, with the subscription {@code both}. No other workload uses them.
 */
public final class RosterBenchmarkAccounts {
    /** The number of accounts. A trial run can lower it. */
    public static final int COUNT = Integer.getInteger("bench.friends", 1000);

    public static final int CONTACTS_PER_SIDE = 25;
    public static final int CONTACTS = 2 * CONTACTS_PER_SIDE;

    /** A roster request. */
    public static final String ROSTER = "<iq type='get' id='r'><query xmlns='jabber:iq:roster'/></iq>";

    private RosterBenchmarkAccounts() {}

    public static String name(int number) {
        return "f" + number;
    }

    public static String jid(int number) {
        return name(number) + "@" + XmppBenchmarkServer.DOMAIN;
    }

    /** Returns the numbers of an account's contacts. */
    public static List<Integer> of(int number) {
        return IntStream.rangeClosed(1, CONTACTS_PER_SIDE)
                .flatMap(i -> IntStream.of(number + i, number - i + COUNT))
                .map(i -> i % COUNT)
                .boxed()
                .toList();
    }
}
