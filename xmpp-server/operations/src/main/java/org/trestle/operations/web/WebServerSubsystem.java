package org.trestle.operations.web;

import java.util.List;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Starts and stops the node's HTTPS server. */
public final class WebServerSubsystem implements Subsystem {
    private final WebService web;

    public WebServerSubsystem(WebService web) {
        this.web = web;
    }

    @Override
    public String name() {
        return "web";
    }

    @Override
    public List<ServiceState> services() {
        return web.services();
    }

    @Override
    public void start() throws ConsoleException {
        web.open();
    }

    @Override
    public void close() {
        web.close();
    }
}
