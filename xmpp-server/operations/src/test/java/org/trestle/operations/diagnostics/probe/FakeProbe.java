package org.trestle.operations.diagnostics.probe;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A fake probe that reports ports as open without connecting to them. */
public final class FakeProbe {
    private FakeProbe() {}

    /** @param certified whether this host's certificate covers its name */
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

    /** @param blocked the ports that refuse connections, each with its error */
    public static PortProbe portProbe(PortProbe.Parts parts, Map<Integer, String> blocked) {
        return new PortProbe(
                parts,
                places -> places.stream()
                        .filter(place -> blocked.containsKey(place.getPort()))
                        .collect(Collectors.toMap(place -> place, place -> blocked.get(place.getPort()))));
    }
}
