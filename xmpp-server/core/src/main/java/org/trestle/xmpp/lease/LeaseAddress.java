package org.trestle.xmpp.lease;

/**
 * The keys of the {@link ConnectorLeases}. A component's lease has its domain, and that of a service account has its full JID. In a
 * pool, each instance has a lease of its own, under the domain, a space and the instance's name.
 */
public final class LeaseAddress {
    private static final char SEPARATOR = ' ';

    private LeaseAddress() {}

    public static String inPool(String domain, String instance) {
        return domain + SEPARATOR + instance;
    }

    public static boolean isInPool(String address) {
        return ConnectorLeases.isComponent(address) && address.indexOf(SEPARATOR) >= 0;
    }

    /** Returns the JID at which the holder of a lease is reached. */
    public static String jidOf(String address) {
        return isInPool(address) ? address.substring(0, address.indexOf(SEPARATOR)) : address;
    }

    /** Returns the name of the instance that has this lease in a pool. */
    public static String instanceOf(String address) {
        return address.substring(address.indexOf(SEPARATOR) + 1);
    }
}
