package org.trestle.deploy.simulation.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.connector.SimulatedConnector;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.ProgramHabits.Waiting;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

/** A machine with a real connector, and a component with the given habits. Unless it has a {@link Service}, it returns each message to its sender. */
public final class ModelProgram {
    /** The conditions with which a connector may end a healthy program's stream. RFC 3920 has both. */
    private static final Set<String> EXPECTED_ERRORS = Set.of("connection-timeout", "remote-connection-failed");

    private static final Duration BOOT_TIME = Duration.ofSeconds(2);

    /** What the program does with the stanzas other than queries, such as pings. */
    interface Service {
        void onOnline(Consumer<Stanza> output);

        void handle(Stanza stanza);
    }

    private final World world;
    private final @Nullable Service service;
    private final ProgramHabits habits;
    private final DomainJid domain;
    private final String userDomain;
    private final ConnectorHost host;
    private final SimulatedConnector connector;
    private @Nullable Connection connection;
    private boolean isEnabled;
    private boolean hangs;
    private Duration stopTime = Duration.ZERO;
    private int brokenStreams;

    ModelProgram(
            World world,
            SimCluster cluster,
            String name,
            DomainJid domain,
            ProgramHabits habits,
            @Nullable Service service) {
        this.world = world;
        this.service = service;
        this.habits = habits;
        this.domain = domain;
        userDomain = cluster.domain();
        host = new ConnectorHost(world, cluster, name, domain, (term, stanza) -> {});
        boolean isControlled = habits.waiting() == Waiting.CANNOT_WAIT;
        connector = new SimulatedConnector(
                host.loop(),
                host.environment(),
                domain,
                Component.SECRET,
                () -> connection != null && !connection.unread.isEmpty(),
                isControlled ? this::runCommand : null);
        if (!isControlled) {
            isEnabled = true;
            connect();
        }
    }

    public String name() {
        return host.name();
    }

    /** Returns how many of the program's streams the connector has ended. */
    public int brokenStreams() {
        return brokenStreams;
    }

    /** Returns whether the program believes that it is active. */
    public boolean isOnline() {
        return connection != null && connection.isOnline;
    }

    /** Ends the program, which returns as its habits say. */
    public void crash() {
        if (connection != null) {
            connection.end();
        }
    }

    /** Ends the program, and lets every later start fail. */
    public void breakDown() {
        hangs = true;
        crash();
    }

    /** Stops the program for good, without closing its connection. */
    public void hang() {
        hangs = true;
    }

    public void losePower() {
        hang();
        host.pause(true);
    }

    /** Lets a hung or paused program continue where it has stopped, and starts one that has exited. */
    public void recover() {
        hangs = false;
        host.pause(false);
        host.cutOffFrom(List.of());
        if (connection == null) {
            connect();
        } else {
            connection.resume();
        }
    }

    public void cutOffFrom(List<SimNode> nodes) {
        host.cutOffFrom(nodes);
    }

    /** Returns whether the program has finished its start, and can send. */
    boolean isWorking() {
        return isOnline() && connection.hasStarted && !hangs;
    }

    /** Sets how long the connector's command needs to stop the program. */
    public void stopsWithin(Duration time) {
        stopTime = time;
    }

    /** Returns whether the program has been started, and no command has stopped it since. */
    public boolean isEnabled() {
        return isEnabled;
    }

    private CompletionStage<?> runCommand(String command) {
        world.trace(() -> name() + " runs " + command);
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Runnable stop = () -> {
            isEnabled = false;
            crash();
            ended.complete(null);
        };
        if (command.equals("promote")) {
            isEnabled = true;
            world.timers().after(BOOT_TIME, this::connect);
            ended.complete(null);
        } else if (stopTime.isZero()) {
            stop.run();
        } else {
            world.timers().after(stopTime, stop);
        }
        return ended;
    }

    private void connect() {
        if (isEnabled && !hangs && connection == null) {
            connection = new Connection();
        }
    }

    private final class Connection implements SimSocket.Reader {
        private final SimSocket socket = SimSocket.connect(world);
        private final Tokenizer tokenizer = new Tokenizer(XmlLimits.BEFORE_AUTHENTICATION);
        private final Queue<Token> unread = new ArrayDeque<>();
        private final StanzaReader reader = StanzaReader.ofComponent(null);
        private @Nullable Runnable interrupted;
        private boolean hasStarted;
        private boolean isBusy;
        private boolean isOnline;
        private boolean hasAbandonedHandshake;

        Connection() {
            socket.reader(this);
            connector.accept(socket.peer());
            write("<stream:stream xmlns='" + Namespaces.COMPONENT + "' xmlns:stream='" + Namespaces.STREAM + "' to='"
                    + domain + (habits.waiting() == Waiting.STAYS_OFFLINE ? "' version='1.0'>" : "'>"));
        }

        private void write(String xml) {
            world.trace(() -> name() + " writes " + xml);
            socket.write(xml.getBytes(UTF_8));
        }

        @Override
        public void read(byte[] bytes) {
            world.trace(() -> name() + " is sent " + new String(bytes, UTF_8));
            tokenizer.append(Unpooled.wrappedBuffer(bytes));
            for (Token token = tokenizer.next(); token != null; token = tokenizer.next()) {
                if (token instanceof Token.Child child && child.tag().is("error", Namespaces.STREAM)) {
                    brokenStreams++;
                    check(EXPECTED_ERRORS.contains(child.element().firstChild().name()), child.element());
                }
                unread.add(token);
            }
            handleInput();
        }

        private void check(boolean condition, Object input) {
            if (!condition) {
                world.fail("ValidInputRule: " + name() + " was sent " + input);
            }
        }

        /** The closing tag has preceded this. */
        @Override
        public void closed() {}

        private void handleInput() {
            while (connection == this && !hangs && !isBusy && !unread.isEmpty()) {
                Token token = unread.remove();
                if (token instanceof Token.Header header) {
                    write("<handshake>"
                            + ConnectorProtocol.handshake(header.tag().attribute("id"), Component.SECRET)
                            + "</handshake>");
                    world.timers()
                            .after(
                                    Duration.ofSeconds(habits.waiting().name().startsWith("LEAVES") ? 5 : 2),
                                    this::giveUp);
                } else if (!(token instanceof Token.Child child) || child.tag().is("error", Namespaces.STREAM)) {
                    end();
                } else if (child.tag().name().equals("handshake")) {
                    isOnline = !hasAbandonedHandshake;
                    work(isOnline ? habits.start() : Duration.ZERO, this::greet);
                } else {
                    StartTag stanza = child.tag();
                    check(stanza.attribute("to") != null && stanza.attribute("from") != null, child.element());
                    Stanza valid =
                            reader.read(child) instanceof StanzaParseResult.Valid parsed ? parsed.stanza() : null;
                    boolean isForService =
                            service != null && isOnline && !(valid instanceof Iq iq && iq.type() == Iq.Type.GET);
                    work(habits.perStanza(), isForService ? () -> service.handle(valid) : () -> answer(stanza));
                }
            }
        }

        private void greet() {
            hasStarted = true;
            if (isOnline && service != null) {
                service.onOnline(stanza -> {
                    ByteBuf encoded = Unpooled.buffer();
                    stanza.encode(encoded);
                    write(encoded.toString(UTF_8));
                });
            }
            if (isOnline && habits.waiting() == Waiting.LEAVES_OR_TALKS) {
                write("<message type='headline' from='" + domain + "' to='" + userDomain + "'/>");
            }
        }

        private void work(Duration time, Runnable result) {
            isBusy = true;
            world.timers().after(time, () -> {
                isBusy = false;
                if (connection == this && !hangs) {
                    result.run();
                    handleInput();
                } else {
                    interrupted = result;
                }
            });
        }

        void resume() {
            Runnable result = interrupted;
            interrupted = null;
            if (result != null) {
                result.run();
            }
            handleInput();
        }

        private void answer(StartTag stanza) {
            String addresses = " id='" + stanza.attribute("id") + "' from='" + stanza.attribute("to") + "' to='"
                    + stanza.attribute("from") + "'";
            if (stanza.name().equals("message") && isOnline) {
                write("<message type='headline'" + addresses + "><body>" + name() + "</body></message>");
            } else if (stanza.name().equals("iq")
                    && habits.answersPings()
                    && (isOnline || habits.waiting() == Waiting.STAYS_OFFLINE)) {
                write("<iq type='result'" + addresses + "/>");
            }
        }

        private void giveUp() {
            if (isOnline || hangs) {
                return;
            }
            switch (habits.waiting()) {
                case LEAVES, LEAVES_OR_TALKS, CANNOT_WAIT -> end();
                case GOES_DEAF, STAYS_OFFLINE -> hasAbandonedHandshake = true;
                case FOREVER -> {}
            }
        }

        void end() {
            if (connection == this) {
                world.trace(() -> name() + " closes its connection");
                connection = null;
                socket.close();
                if (habits.returnDelay() != null) {
                    world.timers().after(habits.returnDelay(), ModelProgram.this::connect);
                }
            }
        }
    }
}
