package org.trestle.runtime.settings;

import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * The names of this host's network interfaces, in order. For compatibility with old scripts, commands accept the letter
 * {@code a} for the first interface, {@code b} for the second, and so on.
 */
public record NetworkInterfaces(List<String> names) {
    public NetworkInterfaces {
        names = List.copyOf(names);
    }

    /** Returns the interfaces that are up and have an address, with loopback last. */
    public static NetworkInterfaces ofThisHost() throws SocketException {
        List<NetworkInterface> found = new ArrayList<>();
        for (NetworkInterface each : NetworkInterface.networkInterfaces().toList()) {
            if (each.isUp() && each.inetAddresses().anyMatch(address -> !address.isLinkLocalAddress())) {
                found.add(each);
            }
        }
        found.sort(Comparator.comparing(NetworkInterfaces::isLoopback).thenComparing(NetworkInterface::getIndex));
        return new NetworkInterfaces(
                found.stream().map(NetworkInterface::getName).toList());
    }

    private static boolean isLoopback(NetworkInterface each) {
        return each.inetAddresses().allMatch(address -> address.isLoopbackAddress());
    }

    /**
     * Resolves a letter to an interface name: {@code a} is the first interface, {@code b} the second. The name of an
     * existing interface, and any word that is not such a letter, is returned unchanged.
     *
     * @throws IllegalArgumentException with a message for the operator if the host has too few interfaces
     */
    public String resolve(String word) {
        if (!word.matches("[A-Za-z]") || names.contains(word)) {
            return word;
        }
        int index = word.toLowerCase(Locale.ROOT).charAt(0) - 'a';
        if (index < names.size()) {
            return names.get(index);
        }
        throw new IllegalArgumentException("\"" + word + "\" means interface number " + (index + 1)
                + ", but this host has only " + names.size() + ": " + String.join(", ", names));
    }
}
