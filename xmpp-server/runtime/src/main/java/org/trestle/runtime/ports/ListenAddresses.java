package org.trestle.runtime.ports;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.address.IdnConverter;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkReader;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The addresses on which a service listens.
 *
 * @param names the addresses or interface names that the operator gave
 * @param addresses the addresses that they currently resolve to on this host
 * @param skipped the reason for each name that currently has no address
 */
public record ListenAddresses(List<String> names, List<InetAddress> addresses, List<String> skipped) {

    /**
     * Resolves each name to addresses of this host, and fails if one has none. A name is an IP address, an interface
     * name, or a letter ({@code a} for the first interface, {@code b} for the second).
     */
    public static ListenAddresses of(List<String> names) throws ConsoleException {
        ListenAddresses resolved = available(names);
        if (!resolved.skipped().isEmpty()) {
            throw new ConsoleException(resolved.skipped().get(0));
        }
        return resolved;
    }

    /** Like {@link #of}, but fails only if no name has an address. */
    public static ListenAddresses available(List<String> names) throws ConsoleException {
        try {
            return available(names, HostNetworkReader.read());
        } catch (IOException unusable) {
            throw new ConsoleException("cannot list the interfaces of this host: " + unusable.getMessage(), unusable);
        }
    }

    public static ListenAddresses available(List<String> names, HostNetwork network) throws ConsoleException {
        List<InetAddress> addresses = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        for (String name : names) {
            try {
                addresses.addAll(addresses(name, network));
            } catch (ConsoleException unusable) {
                skipped.add(String.valueOf(unusable.getMessage()));
            }
        }
        if (addresses.isEmpty() && !skipped.isEmpty()) {
            throw new ConsoleException(skipped.get(0));
        }
        return new ListenAddresses(List.copyOf(names), List.copyOf(addresses), List.copyOf(skipped));
    }

    /** Returns whether one of the names now has addresses, none of which is among {@link #addresses}. */
    public boolean missesAName(HostNetwork network) {
        return names.stream().anyMatch(name -> {
            try {
                return addresses(name, network).stream().noneMatch(addresses::contains);
            } catch (ConsoleException stillUnusable) {
                return false;
            }
        });
    }

    private static List<InetAddress> addresses(String name, HostNetwork network) throws ConsoleException {
        if (name.isBlank()) { // The resolver would interpret an empty name as the loopback address.
            throw new ConsoleException("an empty name is neither an address nor an interface of this host");
        }
        try {
            String label = network.interfaceName(name);
            List<InetAddress> assigned = network.bindable().stream()
                    .filter(each ->
                            each.label().equals(label) || each.link().name().equals(label))
                    .map(HostAddress::address)
                    .toList();
            if (!assigned.isEmpty()) {
                return assigned;
            }
            InetAddress address = InetAddress.getByName(IdnConverter.host(name));
            // The model omits link-local addresses, so only binding shows whether the host has one.
            if (!network.canBind(address) && !address.isLinkLocalAddress()) {
                throw new ConsoleException("this host has no address " + NetUtil.toAddressString(address) + "; it has "
                        + network.describe());
            }
            return List.of(address);
        } catch (IllegalArgumentException failure) {
            throw new ConsoleException(String.valueOf(failure.getMessage()), failure);
        } catch (UnknownHostException exception) {
            throw new ConsoleException(
                    "\"" + name + "\" is neither an address nor an interface of this host that has one"
                            + " (\"ip address\" lists them)",
                    exception);
        }
    }
}
