package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.net.dns.ResolvConf;
import org.trestle.protocol.connector.NodeList;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;

final class SrvNodeFinderTest {
    private record Srv(int priority, int port, String host) {}

    private final SimTimers timers = new SimTimers();
    private final List<Runnable> lookups = new ArrayList<>();
    private final KnownNodes nodes = new KnownNodes(
            new KnownNodes.Configured(
                    List.of(new NodeAddress("gone", 5223)),
                    List.of(new NodeAddress("gone", 5222)),
                    List.of(),
                    null,
                    "example.test"),
            new NodeList(List.of()),
            saved -> {});

    /** Runs the requested lookup, and answers its query. */
    private void answer(DatagramSocket server, int code, Srv... records) throws Exception {
        Thread lookup = new Thread(lookups.remove(0));
        lookup.start();
        DatagramPacket query = new DatagramPacket(new byte[512], 512);
        server.receive(query);
        Message reply = new Message(query.getData());
        Name service = reply.getQuestion().getName();
        assertEquals("_xmpp-component._tcp.example.test.", service.toString());
        reply.getHeader().setFlag(Flags.QR);
        reply.getHeader().setRcode(code);
        for (Srv record : records) {
            Name target = Name.fromString(record.host() + ".");
            reply.addRecord(
                    new SRVRecord(service, DClass.IN, 60, record.priority(), 0, record.port(), target), Section.ANSWER);
        }
        byte[] bytes = reply.toWire();
        server.send(new DatagramPacket(bytes, bytes.length, query.getSocketAddress()));
        lookup.join();
        timers.advance(Duration.ofSeconds(10));
    }

    @Test
    void targetsFollowTheKnownNodesByPriorityAndOutlastAFailedLookup() throws Exception {
        try (DatagramSocket server = new DatagramSocket(new InetSocketAddress("127.0.0.1", 0));
                DatagramSocket successor = new DatagramSocket(new InetSocketAddress("127.0.0.1", 0))) {
            server.setSoTimeout(60_000);
            successor.setSoTimeout(60_000);
            AtomicReference<DatagramSocket> current = new AtomicReference<>(server);
            SrvNodeFinder finder = new SrvNodeFinder(
                    nodes,
                    timers,
                    lookups::add,
                    () -> ResolvConf.of(
                            List.of((InetSocketAddress) current.get().getLocalSocketAddress())));
            finder.request();
            finder.request();
            assertEquals(1, lookups.size());
            answer(server, Rcode.NOERROR, new Srv(20, 7000, "far"), new Srv(3, 6000, "near"), new Srv(0, 1, ""));
            current.set(successor);
            finder.request();
            answer(successor, Rcode.NXDOMAIN);
        }
        assertEquals(
                "[gone:5223, near:6000, far:7000]",
                nodes.addresses(NodeDialer.Port.COMPONENT).toString());
        assertEquals(
                "[gone:5222, near:5222, far:5222]",
                nodes.addresses(NodeDialer.Port.CLIENT).toString());
    }

    @Test
    void aCertificateForTheNameOfATargetProvesNothing() {
        NodeAddress target = new NodeAddress("other.test", 5223);
        nodes.discovered(List.of(target));
        assertEquals(
                List.of("example.test"),
                new NodeTrustPolicy(nodes, NodeDialer.Port.COMPONENT)
                        .verifier(target, "example.test")
                        .names());
    }
}
