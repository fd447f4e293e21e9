package org.trestle.operations.sharedport;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.feature.turn.TurnService;
import org.trestle.feature.turn.TurnSharedPortProtocol;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.operations.certificates.acme.AcmeChallengeStore;
import org.trestle.operations.certificates.acme.TlsAlpnChallengeService;
import org.trestle.operations.xmpp.XmppService;
import org.trestle.operations.xmpp.XmppSettingsFactory;
import org.trestle.operations.xmpp.XmppSharedPortProtocol;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.net.TurnTls;

/** Runs the port that HTTPS, XMPP and TURN share on this node, regardless of which of them are currently running. */
public final class SharedPortSubsystem implements Subsystem {
    private static final Logger log = LoggerFactory.getLogger(SharedPortSubsystem.class);

    private final Dependencies dependencies;
    private final List<SharedPort> ports = new ArrayList<>();
    private final List<Meter> meters = new ArrayList<>();

    /**
     * The dependencies of the shared port.
     *
     * @param others further protocols, such as the SOCKS5 proxy
     */
    public record Dependencies(
            NodeConfig.Listen listen,
            ProxyProtocol proxies,
            ProtocolDetectionLimits limits,
            EventLoopGroup loops,
            XmppService xmpp,
            TurnService turn,
            HttpServer web,
            List<SharedPortProtocol> others,
            XmppSettingsFactory options,
            NodeCertificates keys,
            AcmeChallengeStore challenges,

            MeterRegistry metrics) {}

    public SharedPortSubsystem(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    /** Returns the ports to bind; none if no shared port is configured. */
    public static List<PortCheck.Port> ports(NodeConfig.Listen listen) throws ConsoleException {
        if (listen.shared() == 0) {
            return List.of();
        }
        return ListenAddresses.of(List.of(listen.address())).addresses().stream()
                .map(each -> new PortCheck.Port("HTTPS, XMPP and TURN", each, listen.shared(), "trestle.listen.shared"))
                .toList();
    }

    @Override
    public String name() {
        return "shared port";
    }

    /** Opens the port on the node's listen addresses, if a shared port is configured. */
    @Override
    public void start() throws ConsoleException {
        NodeConfig.Listen listen = dependencies.listen();
        if (listen.shared() == 0) {
            return;
        }
        SharedPort.Settings settings = settings();
        for (InetAddress address : ListenAddresses.of(List.of(listen.address())).addresses()) {
            InetSocketAddress at = new InetSocketAddress(address, listen.shared());
            ports.add(Await.local(
                    SharedPort.open(dependencies.loops(), at, settings),
                    Await.CHANGE_TIMEOUT,
                    "port " + listen.shared() + " (trestle.listen.shared) did not open in time"));
        }
        meter();
        log.info("listening for HTTPS, XMPP and TURN together on {} port {}", listen.address(), listen.shared());
    }

    private SharedPort.Settings settings() throws ConsoleException {

        try {
            SslContext turn = TurnTls.streams(dependencies.turn().identity().keys());
            SniServiceMatcher names = new SniServiceMatcher(
                    dependencies.turn().identity()::now,
                    dependencies.keys().keys(),
                    dependencies.turn()::advertisedAddress);
            List<SharedPortProtocol> served = new ArrayList<>();
            served.add(new XmppSharedPortProtocol(dependencies.options()::clientTls, dependencies.xmpp()::adopt));
            served.add(new TurnSharedPortProtocol(turn, names::matchesOnlyRelay, dependencies.turn()::adopt));
            served.add(dependencies.web());
            served.addAll(dependencies.others());
            served.add(new TlsAlpnChallengeService(dependencies.challenges()));
            return new SharedPort.Settings(
                    served,
                    "trestle.listen.shared",
                    dependencies.proxies(),
                    dependencies.limits(),
                    dependencies.options().buffers());
        } catch (SSLException unusable) {
            throw new ConsoleException("cannot initialize TLS for TURN clients: " + unusable.getMessage(), unusable);
        }
    }

    private void meter() {
        meters.add(Gauge.builder(
                        "shared.undecided",
                        ports,
                        all -> all.stream().mapToInt(SharedPort::undecided).sum())
                .register(dependencies.metrics()));
        for (ListenerConnectionLimiter.Event event : ListenerConnectionLimiter.Event.values()) {
            meter(
                    event.name().toLowerCase(Locale.ROOT).replace('_', '-'),
                    port -> port.arrivals().total(event));
        }
        for (String event : ports.get(0).counters().tags()) {
            meter(event, port -> port.counters().total(event));
        }
    }

    private void meter(String event, ToLongFunction<SharedPort> counter) {
        meters.add(FunctionCounter.builder(
                        "shared.connections",
                        ports,
                        all -> all.stream().mapToLong(counter).sum())
                .tag("event", event)
                .register(dependencies.metrics()));
    }

    /** Closes the port. Connections that were handed to XMPP or the relay stay open until that service stops. */
    @Override
    public void close() {
        ports.forEach(SharedPort::close);
        meters.forEach(dependencies.metrics()::remove);
    }
}
