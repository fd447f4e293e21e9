package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Master;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;

/** Answers all queries of a node, so that its diagnostic commands reach no other server. At first, no name exists. */
final class LoopbackDnsServer implements AutoCloseable {
    private static final int MAX_QUERY_BYTES = 1500;

    private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private volatile List<org.xbill.DNS.Record> records = List.of();

    LoopbackDnsServer() throws IOException {
        new Thread(this::serve, "test-dns").start();
    }

    void useOn(NodeUnderTest node) throws IOException {
        node.run("dns add forwardzone . 127.0.0.1:" + socket.getLocalPort());
    }

    /** Replaces all records with those of a zone file. */
    void publish(String zone) throws IOException {
        List<org.xbill.DNS.Record> parsed = new ArrayList<>();
        try (Master file = new Master(new ByteArrayInputStream(zone.getBytes(UTF_8)))) {
            for (var record = file.nextRecord(); record != null; record = file.nextRecord()) {
                parsed.add(record);
            }
        }
        records = parsed;
    }

    private void serve() {
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[MAX_QUERY_BYTES], MAX_QUERY_BYTES);
                socket.receive(packet);
                packet.setData(answer(new Message(Arrays.copyOf(packet.getData(), packet.getLength()))));
                socket.send(packet);
            }
        } catch (IOException closed) {
            assertTrue(socket.isClosed(), closed::toString);
        }
    }

    private byte[] answer(Message message) {
        var question = message.getQuestion();
        var named = records.stream()
                .filter(record -> record.getName().equals(question.getName()))
                .toList();
        message.getHeader().setFlag(Flags.QR);
        message.getHeader().setFlag(Flags.RA);
        message.getHeader().setRcode(named.isEmpty() ? Rcode.NXDOMAIN : Rcode.NOERROR);
        named.stream()
                .filter(record -> record.getType() == question.getType())
                .forEach(record -> message.addRecord(record, Section.ANSWER));
        return message.toWire();
    }

    @Override
    public void close() {
        socket.close();
    }
}
