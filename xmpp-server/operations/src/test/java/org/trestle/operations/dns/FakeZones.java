package org.trestle.operations.dns;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.dns.ResolverAddress;
import org.trestle.admin.dns.ZoneRecordFormat;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.net.dns.DnsClient;
import org.trestle.net.dns.ResolvConf;
import org.trestle.operations.floating.FloatingAddresses;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.settings.LocalDnsSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.shell.ConsoleException;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.Type;

/** In-memory resolvers at unused addresses. No packets are sent. */
public final class FakeZones {
    /** Whether call bridges are configured, and all of them are connected. */
    public boolean bridgesConnected;

    private static final String[] RIGHT = {
        "_xmpp-client._tcp.example.com. 300 IN SRV 0 1 5222 xmpp1.example.com.",
        "_xmpp-client._tcp.example.com. 300 IN SRV 0 1 5222 xmpp2.example.com.",
        "_xmpp-component._tcp.example.com. 300 IN SRV 0 1 5223 xmpp1.example.com.",
        "_xmpp-component._tcp.example.com. 300 IN SRV 0 1 5223 xmpp2.example.com.",
        "_xmpp-client._tcp.example.com. 300 IN SRV 0 1 5222 xmpp3.example.com.",
        "_xmpp-component._tcp.example.com. 300 IN SRV 0 1 5223 xmpp3.example.com.",
        "xmpp1.example.com. 300 IN A 10.61.7.1",
        "xmpp3.example.com. 300 IN A 10.61.7.3",
        "xmpp2.example.com. 300 IN A 10.61.7.2"
    };

    private final Map<InetSocketAddress, List<Record>> zones = new LinkedHashMap<>();
    private final List<InetSocketAddress> machine = new ArrayList<>();
    private final Map<InetSocketAddress, Integer> failures = new LinkedHashMap<>();

    /** Returns the correct zone with the given replacements applied. Lines that become empty are omitted. */
    public static String[] correctZone(String... replacements) {
        List<String> lines = new ArrayList<>();
        for (String line : RIGHT) {
            String changed = line;
            for (int i = 0; i < replacements.length; i += 2) {
                changed = changed.replaceFirst(replacements[i], replacements[i + 1]);
            }
            if (!changed.isEmpty()) {
                lines.add(changed);
            }
        }
        return lines.toArray(String[]::new);
    }

    /** Adds a system resolver that has these records. */
    public FakeZones server(String address, String... lines) {
        if (!machine.contains(at(address))) {
            machine.add(at(address));
        }
        return other(address, lines);
    }

    /** Adds a system resolver that does not answer. */
    public FakeZones silent(String address) {
        machine.add(at(address));
        return this;
    }

    /** Adds a resolver that is not one of the system's resolvers. */
    public FakeZones other(String address, String... lines) {
        List<Record> records = new ArrayList<>();
        for (String line : lines) {
            records.add(ZoneRecordFormat.parseStored(line));
        }
        zones.put(at(address), records);
        return this;
    }

    /**
     * Returns the zone from an article about Cisco Meeting Server, in which one call bridge record has the client port
     * and the TTL is a day.
     */
    public static FakeZones misconfiguredExample() {
        return new FakeZones()
                .server(
                        "10.61.7.53",
                        "_xmpp-client._tcp.example.com. 86400 IN SRV 0 0 5222 xmpp1.example.com.",
                        "_xmpp-component._tcp.example.com. 86400 IN SRV 0 0 5222 xmpp1.example.com.",
                        "_xmpp-component._tcp.example.com. 86400 IN SRV 0 0 5223 xmpp2.example.com.",
                        "_xmpp-component._tcp.example.com. 86400 IN SRV 0 0 5223 xmpp3.example.com.",
                        "xmpp1.example.com. 86400 IN A 10.61.7.1",
                        "xmpp2.example.com. 86400 IN A 10.61.7.2",
                        "xmpp3.example.com. 86400 IN A 10.61.7.3")
                .other("10.61.7.54", RIGHT);
    }

    /** Returns the command dependencies of a node that uses these resolvers and answers other nodes' checks. */
    public DnsCommands.Dependencies node(
            Cluster cluster, ClusterWideSettingsStore settings, LocalNodeSettingsManager changes) {
        DnsResolver resolver = resolver(() -> changes.current().dns());
        NodeConfig.Listen listen = new NodeConfig.Listen("0.0.0.0", 5222, 5223, 5290, 8443, 0, 0, 5269);
        ClusterDnsTopologyProvider sites = new ClusterDnsTopologyProvider(
                cluster,
                settings,
                Capability.serverDomainsOf(TestCapabilities.ALL),
                listen,
                List::of,
                () -> false,
                () -> CompletableFuture.completedFuture(FloatingAddresses.NONE));
        AdvertisedAddress address = AdvertisedAddress.configured("10.61.7.1", "trestle.node.address");
        LinkHostResolver links = new LinkHostResolver(
                new HttpsOrigin(
                        new NodeConfig.Identity("xmpp1", address, 5222, 5290, null, 8443, 5223, 0, 5269),
                        () -> null,
                        host -> null),
                new LinkHostResolver.Dependencies(
                        sites, resolver, () -> false, () -> false, new SimTimers(), Runnable::run));
        DnsCheck check = new DnsCheck(sites, resolver, links, cluster, Runnable::run);
        return new DnsCommands.Dependencies(changes, resolver, sites, check, () -> bridgesConnected);
    }

    /** Makes a resolver fail the next few queries. */
    public FakeZones failing(String address, int times) {
        failures.put(at(address), times);
        return this;
    }

    private static InetSocketAddress at(String address) {
        try {
            return ResolverAddress.of(address);
        } catch (ConsoleException wrong) {
            throw new IllegalArgumentException(wrong);
        }
    }

    public DnsResolver resolver(Supplier<LocalDnsSettings> state) {
        return new DnsResolver(state, () -> ResolvConf.of(machine), new DnsClient(OneServer::new));
    }

    private final class OneServer implements org.xbill.DNS.Resolver {
        private final InetSocketAddress address;

        private OneServer(InetSocketAddress address) {
            this.address = address;
        }

        @Override
        public CompletionStage<Message> sendAsync(Message question) {
            List<Record> records = zones.get(address);
            if (records == null) {
                return CompletableFuture.failedFuture(new IOException("nobody is there"));
            }
            Message answer = new Message(question.getHeader().getID());
            answer.getHeader().setFlag(Flags.QR);
            answer.getHeader().setFlag(Flags.RA);
            answer.addRecord(question.getQuestion(), Section.QUESTION);
            Integer left = failures.computeIfPresent(address, (server, n) -> n - 1);
            if (left != null && left >= 0) {
                answer.getHeader().setRcode(Rcode.SERVFAIL);
                return CompletableFuture.completedFuture(answer);
            }
            Record asked = question.getQuestion();
            List<Record> named = records.stream()
                    .filter(record -> record.getName().equals(asked.getName()))
                    .toList();
            named.stream()
                    .filter(record -> record.getType() == asked.getType() || record.getType() == Type.CNAME)
                    .forEach(record -> answer.addRecord(record, Section.ANSWER));
            answer.getHeader().setRcode(named.isEmpty() ? Rcode.NXDOMAIN : Rcode.NOERROR);
            return CompletableFuture.completedFuture(answer);
        }

        @Override
        public void setPort(int port) {}

        @Override
        public void setTCP(boolean flag) {}

        @Override
        public void setIgnoreTruncation(boolean flag) {}

        @Override
        public void setEDNS(int version, int payloadSize, int flags, List<EDNSOption> options) {}

        @Override
        public void setTSIGKey(TSIG key) {}

        @Override
        public void setTimeout(Duration timeout) {}
    }
}
