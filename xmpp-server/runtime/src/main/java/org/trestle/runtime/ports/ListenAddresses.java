package org.trestle.runtime.ports;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.IdnConverter;
import org.trestle.runtime.settings.NetworkInterfaces;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The addresses on which this node listens for XMPP.
 *
 * @param names the addresses or interface names that the operator gave
 * @param addresses the addresses that they currently resolve to on this host
 */
public record ListenAddresses(List<String> names, List<InetAddress> addresses) {

    /**
     * Resolves each name to addresses of this host. A name is an IP address, an interface name, or a letter ({@code a}
     * for the first interface, {@code b} for the second).
     */
    public static ListenAddresses of(List<String> names) throws ConsoleException {
        List<InetAddress> addresses = new ArrayList<>();
        for (String name : names) {
            addresses.addAll(addresses(name));
        }
        return new ListenAddresses(List.copyOf(names), List.copyOf(addresses));
    }

    private static List<InetAddress> addresses(String name) throws ConsoleException {
        if (name.isBlank()) { // The resolver would interpret an empty name as the loopback address.
            throw new ConsoleException("an empty name is neither an address nor an interface of this host");
        }
        try {
            NetworkInterface named =
                    NetworkInterface.getByName(NetworkInterfaces.ofThisHost().resolve(name));
            if (named != null) {
                List<InetAddress> addresses = named.inetAddresses()
                        .filter(address -> !address.isLinkLocalAddress())
                        .toList();
                if (addresses.isEmpty()) {
                    throw new ConsoleException("the interface " + name + " has no address");
                }
                return addresses;
            }
            InetAddress address = InetAddress.getByName(IdnConverter.host(name));
            if (!address.isAnyLocalAddress()
                    && !address.isLoopbackAddress()
                    && NetworkInterface.getByInetAddress(address) == null) {
                throw new ConsoleException(
                        "this host has no address " + address.getHostAddress() + "; it has " + interfaces());
            }
            return List.of(address);
        } catch (IllegalArgumentException failure) {
            throw new ConsoleException(String.valueOf(failure.getMessage()), failure);
        } catch (UnknownHostException exception) {
            throw new ConsoleException(
                    "\"" + name + "\" is neither an address nor an interface of this host (\"ip address\" lists them)",
                    exception);
        } catch (SocketException unusable) {
            throw new ConsoleException("cannot list the interfaces of this host: " + unusable.getMessage(), unusable);
        }
    }

    private static String interfaces() throws SocketException {
        return String.join(
                ", ",
                NetworkInterface.networkInterfaces()
                        .map(each -> each.getName() + " "
                                + each.inetAddresses()
                                        .filter(address -> !address.isLinkLocalAddress())
                                        .map(InetAddress::getHostAddress)
                                        .toList())
                        .toList());
    }
}
