package org.trestle.feature.edge.serve;

import java.util.List;
import org.trestle.feature.edge.link.EdgeLinks;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;

/**
 * Connects to the edges, and serves the client connections that they tunnel.
 *
 * @param closeHttp closes the HTTP servers for these clients
 */
public record EdgeTunnelSubsystem(
        EdgeLinks links,
        PublicHostCertificateSelector certificates,
        TunnelledClientDispatcher ports,
        Runnable closeHttp)
        implements Subsystem {
    @Override
    public String name() {
        return "edge tunnels";
    }

    @Override
    public List<ServiceState> services() {
        return links.services();
    }

    @Override
    public void start() {
        certificates.reload();
        links.start(ports);
    }

    @Override
    public void close() {
        ports.close();
        links.refresh();
        closeHttp.run();
    }
}
