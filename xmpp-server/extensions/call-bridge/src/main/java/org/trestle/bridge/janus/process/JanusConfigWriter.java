package org.trestle.bridge.janus.process;

import java.net.InetSocketAddress;

/**
 * Writes the shell script that configures and runs one Janus process. The script creates the configuration files in its
 * working directory, because Janus runs as another user and cannot read the bridge's files. Janus reads nothing from
 * {@code /etc/janus}.
 */
public final class JanusConfigWriter {
    /** The shell reads the whole block before it runs any of it. No secret appears in the arguments of a process. */
    private static final String SCRIPT = """
            {
            set -e
            umask 077
            PATH=/usr/bin:/bin
            # Janus loads every module that it finds in a folder, so each folder links to just one.
            rm -rf plugins transports
            mkdir -p plugins transports empty
            ln -s %s plugins/
            ln -s %s transports/
            printf %%s %s >janus.jcfg
            printf %%s %s >janus.transport.websockets.jcfg
            printf %%s %s >janus.plugin.videoroom.jcfg
            # With http_proxy in its environment, Janus would request its TURN credentials through that proxy.
            exec env -i %s --configs-folder=. --config=janus.jcfg </dev/null
            }
            """;

    /**
     * The template of Janus's main configuration file. Full trickle ICE is enabled so that an SDP answer does not wait
     * for a failed TURN relay. ICE-lite must stay off, because Janus would then offer no relay candidates.
     */
    private static final String CORE = """
            general: {
              plugins_folder = "./plugins"
              transports_folder = "./transports"
              events_folder = "./empty"
              loggers_folder = "./empty"
              api_secret = "%s"
              debug_level = 3
              debug_colors = false
              hide_dependencies = true
              exit_on_dl_error = true
            }
            nat: {
              full_trickle = true
              ignore_mdns = true
              turn_rest_api = "%s"
              turn_rest_api_method = "GET"
              turn_rest_api_timeout = 2
            }
            """;

    private static final String WEB_SOCKETS = """
            general: {
              json = "compact"
              ws = true
              ws_ip = "%s"
              ws_port = %s
              wss = false
            }
            admin: {
              admin_ws = false
              admin_wss = false
            }
            """;

    private static final String VIDEO_ROOM = """
            general: {
              string_ids = true
            }
            """;

    private final JanusInstallation installation;
    private final String turnUrl;

    /** @param turnUrl where Janus asks for TURN credentials */
    public JanusConfigWriter(JanusInstallation installation, String turnUrl) {
        this.installation = installation;
        this.turnUrl = turnUrl;
    }

    /** Returns the script, which ends by replacing the shell with Janus. */
    String script(InetSocketAddress control, String secret) {
        return SCRIPT.formatted(
                quote(installation.videoRoom()),
                quote(installation.webSockets()),
                quote(CORE.formatted(secret, turnUrl)),
                quote(WEB_SOCKETS.formatted(control.getAddress().getHostAddress(), control.getPort())),
                quote(VIDEO_ROOM),
                quote(installation.program()));
    }

    private static String quote(Object value) {
        return "'" + value.toString().replace("'", "'\\''") + "'";
    }
}
