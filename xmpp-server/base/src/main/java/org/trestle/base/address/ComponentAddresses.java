package org.trestle.base.address;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Maps between the names of components (call bridges and gateways), their addresses, and the served domains. No other
 * code may derive one of these from another. All arguments must be in canonical form.
 *
 * <p>A name is either a label or a full address. The label {@code irc} has an address directly below each served domain.
 * The name {@code irc.example.org} has exactly that address, whichever domains are served. An address has at most one
 * owner: a served domain precedes a full address, which precedes a label.
 *
 * <p>An address beside a served domain whose parent is a top-level domain must be directly below that parent. A component whose server changes
 * is disconnected.
 */
public final class ComponentAddresses {
    private ComponentAddresses() {}

    public static boolean isFullAddress(String name) {
        return name.indexOf('.') >= 0;
    }

    /** Returns the address that a component has while this domain is served. */
    public static String of(String name, String domain) {
        return isFullAddress(name) ? name : name + "." + domain;
    }

    /** Returns the addresses that a component has while these domains are served. */
    public static List<String> all(String name, Collection<String> domains) {
        return isFullAddress(name)
                ? List.of(name)
                : domains.stream().map(domain -> of(name, domain)).toList();
    }

    /**
     * Returns the name of the component that may use an address, or null if none may. Directly below a served domain, the
     * result can be a label that no component has.
     *
     * @param exists whether a component has a name
     */
    public static @Nullable String nameOf(String address, Predicate<String> exists, Predicate<String> isServed) {
        if (!isFullAddress(address) || isServed.test(address)) {
            return null;
        }
        if (exists.test(address)) {
            return address;
        }
        return isServed.test(parent(address)) ? label(address) : null;
    }

    /**
     * Returns the name that an address belongs to if it is, or once was, the address of a component. The result must not
     * authorize a peer, because it ignores which domains are served.
     *
     * @param exists whether a component has a name
     */
    public static String presumedNameOf(String address, Predicate<String> exists) {
        return exists.test(address) ? address : label(address);
    }

    /**
     * Returns the served domain that is the server of the component at an address. This is the nearest one above the
     * address, or else the nearest one beside it. If there is neither, the result is the parent, which is not served.
     *
     * @param primary the domain that is preferred among several beside the address; the others are in alphabetical order
     */
    public static String serverOf(String address, Collection<String> domains, @Nullable String primary) {
        String parent = parent(address);
        for (String above = address; isFullAddress(above); ) {
            above = parent(above);
            if (domains.contains(above)) {
                return above;
            }
        }
        // All of a top-level domain is not beside one of its domains, so only the first step may reach one.
        for (String shared = parent; isFullAddress(shared) || shared.equals(parent); shared = parent(shared)) {
            String sibling = firstChild(shared, domains, primary);
            if (sibling != null) {
                return sibling;
            }
            if (!isFullAddress(shared)) {
                break;
            }
        }
        return parent;
    }

    private static @Nullable String firstChild(String parent, Collection<String> domains, @Nullable String primary) {
        return domains.stream()
                .filter(domain -> isFullAddress(domain) && parent(domain).equals(parent))
                .min(Comparator.comparing((String domain) -> !domain.equals(primary))
                        .thenComparing(Comparator.naturalOrder()))
                .orElse(null);
    }

    /** Returns the first label of an address. */
    public static String label(String address) {
        return isFullAddress(address) ? address.substring(0, address.indexOf('.')) : address;
    }

    /** Returns an address without its first label, or unchanged if it has only one. */
    public static String parent(String address) {
        return address.substring(address.indexOf('.') + 1);
    }
}
