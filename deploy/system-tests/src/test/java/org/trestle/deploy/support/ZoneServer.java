package org.trestle.deploy.support;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** A DNS server whose records the test can change. */
public final class ZoneServer implements AutoCloseable {
    private final DatagramSocket socket;
    private volatile List<Record> records = List.of();

    public ZoneServer() throws IOException {
        this("127.0.0.1");
    }

    public ZoneServer(String address) throws IOException {
        this(address, 0);
    }

    public ZoneServer(String address, int port) throws IOException {
        socket = new DatagramSocket(port, InetAddress.getByName(address));
        Thread thread = new Thread(this::serve, "zone-server");
        thread.setDaemon(true);
        thread.start();
    }

    /** Returns the address in the format of {@code dns add forwardzone}. */
    public String address() {
        return socket.getLocalAddress().getHostAddress() + ":" + socket.getLocalPort();
    }

    /** Replaces the records. The lines have the format of {@code dns expected}: name, TTL, IN, type, data. */
    public void publish(List<String> lines) throws IOException {
        List<Record> read = new ArrayList<>();
        for (String line : lines) {
            String[] parts = line.split(" +", 5);
            read.add(Record.fromString(
                    Name.fromString(parts[0]),
                    Type.value(parts[3]),
                    DClass.IN,
                    Long.parseLong(parts[1]),
                    parts[4],
                    Name.root));
        }
        records = List.copyOf(read);
    }

    private void serve() {
        byte[] buffer = new byte[4096];
        while (!socket.isClosed()) {
            try {
                DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
                socket.receive(packet);
                Message question = new Message(java.util.Arrays.copyOf(buffer, packet.getLength()));
                byte[] answer = answer(question).toWire();
                socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private Message answer(Message question) {
        Record asked = question.getQuestion();
        Message answer = new Message(question.getHeader().getID());
        answer.getHeader().setFlag(Flags.QR);
        answer.getHeader().setFlag(Flags.AA);
        answer.addRecord(asked, Section.QUESTION);
        List<Record> named = records.stream()
                .filter(each -> each.getName().equals(asked.getName()))
                .toList();
        named.stream()
                .filter(each -> each.getType() == asked.getType())
                .forEach(each -> answer.addRecord(each, Section.ANSWER));
        answer.getHeader().setRcode(named.isEmpty() ? Rcode.NXDOMAIN : Rcode.NOERROR);
        return answer;
    }

    @Override
    public void close() {
        socket.close();
    }
}
