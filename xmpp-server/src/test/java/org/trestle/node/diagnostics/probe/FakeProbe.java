package org.trestle.node.diagnostics.probe;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A probe to which every port opens, without a connection. */
public final class FakeProbe {
    private FakeProbe() {}

    /** @param certified whether the certificate of this host is for its name */
    public static BridgeProbe of(BridgeProbe.Parts parts, Predicate<String> certified) {
        return new BridgeProbe(
                parts,
                (jid, domain, host, address, port) -> List.of(
                        certified.test(host)
                                ? ProbeStep.done(
                                        "stream",
                                        host + " (" + address.getHostAddress() + " port " + port + ") greets " + jid)
                                : ProbeStep.failed(
                                        ProbeStep.CERTIFICATE,
                                        "the certificate of " + host + " is for " + domain + ", not for " + host)),
                () -> 0);
    }

    /** @param shut the ports that take no connection, with what is in the way */
    public static PortProbe doors(PortProbe.Parts parts, Map<Integer, String> shut) {
        return new PortProbe(
                parts,
                places -> places.stream()
                        .filter(place -> shut.containsKey(place.getPort()))
                        .collect(Collectors.toMap(place -> place, place -> shut.get(place.getPort()))));
    }
}
