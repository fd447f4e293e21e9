package org.trestle.runtime.config;

import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.peer.ProxyProtocol;

/**
 * One of the {@code trestle.proxy-protocol} options.
 *
 * @param option the full name of the option
 * @param networks the load balancers whose connections must begin with a PROXY protocol header
 */
public record ProxyProtocolConfig(String option, List<IpNetwork> networks) {
    public ProxyProtocolConfig {
        networks = List.copyOf(networks);
    }

    public static ProxyProtocolConfig read(Options options, String option) throws ConfigurationException {
        return new ProxyProtocolConfig(
                option, options.list(option, "a list of networks, such as [\"10.1.0.5/32\"]", IpNetwork::of));
    }

    /** Returns the PROXY protocol rules for a port on which only the configured {@link #networks} send a header. */
    public ProxyProtocol rules() {
        return rules(List.of(), List.of());
    }

    /**
     * Returns the rules for a port on which additional networks send a PROXY protocol header.
     *
     * @param alsoRequired the networks that must send a header, in addition to {@link #networks}
     * @param optional the networks that may send a header
     */
    public ProxyProtocol rules(List<IpNetwork> alsoRequired, List<IpNetwork> optional) {
        return new ProxyProtocol(option, in(networks).or(in(alsoRequired)), in(optional));
    }

    private static Predicate<InetAddress> in(List<IpNetwork> networks) {
        return address -> networks.stream().anyMatch(network -> network.contains(address));
    }
}
