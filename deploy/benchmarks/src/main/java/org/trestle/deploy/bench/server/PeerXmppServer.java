package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PeerSystem;
import org.trestle.deploy.bench.ServerProcess;

/** Another XMPP server, which runs from its Debian package as one process. */
abstract class PeerXmppServer implements XmppBenchmarkServer {
    final Path directory;
    final ServerSettings settings;
    final String host;
    final ServerProcess process = new ServerProcess();
    private final String name;
    private final Ports ports;

    record Ports(int clients, int components, int webSockets) {}

    /** @param name the server's name, which in lower case is also the name of its package */
    PeerXmppServer(String name, Ports ports, Path directory, ServerSettings settings) {
        this(name, ports, directory, settings, settings.host(0));
    }

    PeerXmppServer(String name, Ports ports, Path directory, ServerSettings settings, String host) {
        this.host = host;
        this.name = name;
        this.ports = ports;
        this.directory = directory;
        this.settings = settings;
    }

    /** Writes the configuration and the initial data to the directory, which contains only the certificate. */
    abstract void configure(BenchmarkCertificate certificate) throws IOException;

    /** Starts the configured server, and waits until it is ready. */
    abstract void launch() throws IOException;

    @Override
    public final void start() throws IOException {
        ServerProcess.recreateDirectory(directory);
        configure(BenchmarkCertificate.create(directory, settings.domain()));
        launch();
    }

    @Override
    public final String name() {
        return name;
    }

    @Override
    public final String version() {
        return PeerSystem.version(name.toLowerCase(Locale.ROOT));
    }

    @Override
    public final ServerSettings settings() {
        return settings;
    }

    @Override
    public final void stop() throws IOException {
        process.kill();
    }

    @Override
    public final List<Long> processes() {
        return process.ids();
    }

    @Override
    public final InetSocketAddress clients() {
        return new InetSocketAddress(host, ports.clients());
    }

    @Override
    public final InetSocketAddress webSockets() {
        return new InetSocketAddress(host, ports.webSockets());
    }

    @Override
    public final InetSocketAddress components() {
        return new InetSocketAddress(host, ports.components());
    }
}
