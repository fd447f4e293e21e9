package org.trestle.deploy.simulation.workload;

import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.trestle.base.address.NodeAddress;
import org.trestle.bridge.link.NodeDialer;
import org.trestle.bridge.link.NodeSocket;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.StanzaCopies;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.SimulatedServer;

/** Connects the links of a {@link Connector} to the simulated nodes. These have no TLS, so it answers STARTTLS itself. */
final class SimDialer implements NodeDialer {
    private static final int PORT = 5223;
    private static final List<String> STARTTLS_ANSWERS = List.of(
            "<stream:stream xmlns='jabber:client' xmlns:stream='" + Namespaces.STREAM + "'><stream:features/>",
            "<proceed xmlns='" + Namespaces.TLS + "'/>");

    private final World world;
    private final SimCluster cluster;
    private final List<Socket> open = new ArrayList<>();
    private final String name;
    private Socket lastRead;
    private boolean isCutOff;

    SimDialer(World world, SimCluster cluster) {
        this(world, cluster, Workload.CONNECTOR);
    }

    /** @param name the connector's name in the trace */
    SimDialer(World world, SimCluster cluster, String name) {
        this.name = name;
        this.world = world;
        this.cluster = cluster;
    }

    List<NodeAddress> addresses() {
        return cluster.nodes().stream()
                .map(node -> new NodeAddress(node.address().getHostAddress(), PORT))
                .toList();
    }

    @Override
    public NodeSocket connect(NodeAddress address, Port port, String domain, NodeSocket.Listener listener) {
        Socket socket = new Socket(nodeAt(address), port, listener);
        open.add(socket);
        if (isCutOff) {
            socket.silence();
        } else {
            world.after(0, 1, () -> socket.ifOpen(listener::connected));
        }
        return socket;
    }

    SimNode nodeAt(NodeAddress address) {
        return cluster.nodes().get(addresses().indexOf(new NodeAddress(address.host(), PORT)));
    }

    /** While this is on, all connections are silent, including the new ones. Afterwards the nodes reset them. */
    void cutOff(boolean on) {
        isCutOff = on;
        if (on) {
            open.forEach(Socket::silence);
        } else {
            List.copyOf(open).forEach(Socket::closed);
        }
    }

    /** Returns the socket whose input is being handled, or was handled last. */
    Socket lastRead() {
        return lastRead;
    }

    SimNode anyConnectedNode() {
        return open.isEmpty() ? lastRead.node : world.any(open).node;
    }

    /** Returns whether there are connections, and the link has noticed all that have failed. */
    boolean areAllAlive() {
        return !open.isEmpty() && open.stream().allMatch(Socket::isAlive);
    }

    /** Resets one connection, or drops all its packets from now on. */
    void breakConnection() {
        if (!open.isEmpty()) {
            Socket socket = world.any(open);
            boolean isReset = world.chance(50);
            world.trace(
                    () -> "the connector's connection to " + socket.node + (isReset ? " is reset" : " falls silent"));
            if (isReset) {
                socket.wire.close();
                socket.closed();
            } else {
                socket.silence();
            }
        }
    }

    final class Socket implements NodeSocket, SimSocket.Reader {
        final SimNode node;
        private final SimHost process;
        private final SimSocket wire;
        private final NodeSocket.Listener listener;
        private final Deque<String> plaintextAnswers = new ArrayDeque<>();
        private boolean isSilenced;
        private boolean isPaused;

        private Socket(SimNode node, Port port, NodeSocket.Listener listener) {
            this.node = node;
            this.process = node.host();
            this.listener = listener;
            wire = node.connect(port == Port.CLIENT ? SimulatedServer::acceptClient : SimulatedServer::acceptComponent);
            wire.peer().observe(bytes -> world.copies().record(StanzaCopies.Way.WRITTEN, node.toString(), bytes));
            wire.reader(this);
            if (port == Port.CLIENT) {
                plaintextAnswers.addAll(STARTTLS_ANSWERS);
            }
        }

        private void silence() {
            wire.vanish();
            isSilenced = true;
        }

        boolean isAlive() {
            return open.contains(this) && !isSilenced && !process.isDead();
        }

        private void ifOpen(Runnable event) {
            if (open.contains(this)) {
                event.run();
            }
        }

        private void trace(String direction, byte[] bytes) {
            if (bytes.length > 1) {
                world.trace(() -> "  " + name + direction + node + " " + new String(bytes, StandardCharsets.UTF_8));
            }
        }

        @Override
        public void read(byte[] bytes) {
            trace(" < ", bytes);
            lastRead = this;
            listener.received(Unpooled.wrappedBuffer(bytes));
        }

        @Override
        public void closed() {
            ifOpen(() -> listener.closed("the node closed the connection", false));
        }

        @Override
        public void write(byte[] bytes) {
            String answer = plaintextAnswers.poll();
            if (answer == null) {
                trace(" > ", bytes);
                wire.write(bytes);
                if (isPaused && wire.peer().answersWithReset()) {
                    // After a reset, netty's epoll transport reads the rest of the input even if reading is paused.
                    world.after(0, 1, wire::readFreely);
                }
            } else {
                byte[] input = answer.getBytes(StandardCharsets.UTF_8);
                world.after(0, 1, () -> ifOpen(() -> listener.received(Unpooled.wrappedBuffer(input))));
            }
        }

        @Override
        public void startTls() {}

        @Override
        public boolean isClusterMember() {
            return true;
        }

        @Override
        public void reading(boolean on) {
            isPaused = !on;
            if (isPaused) {
                wire.limitReading(0);
            } else {
                world.after(0, 0, () -> {
                    if (!isPaused) {
                        wire.readFreely();
                    }
                });
            }
        }

        @Override
        public void close() {
            open.remove(this);
            wire.close();
        }

        @Override
        public void abort() {
            // The reset may not reach a node that does not answer.
            if (world.chance(50)) {
                wire.vanish();
            }
            close();
        }
    }
}
