package org.trestle.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.SshAccess;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.time.Timers;
import org.trestle.node.acme.ChallengeRoute;
import org.trestle.node.alarms.out.AlarmsOut;
import org.trestle.node.backup.BackupCommands;
import org.trestle.node.backup.NodeFiles;
import org.trestle.node.backup.Snapshots;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Capability;
import org.trestle.node.console.Commands;
import org.trestle.node.doctor.Machine;
import org.trestle.node.drain.NodeDrain;
import org.trestle.node.people.Everyone;
import org.trestle.node.pki.NamedFiles;
import org.trestle.node.pki.Preflight;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.ssh.SshCommands;
import org.trestle.node.ssh.SshPlace;
import org.trestle.node.ssh.SshService;
import org.trestle.node.support.Facts;
import org.trestle.node.support.KnownSecrets;
import org.trestle.node.support.SupportCommands;
import org.trestle.node.syslog.SyslogCommands;
import org.trestle.node.turn.RelayRefusals;
import org.trestle.node.web.WebCapability;
import org.trestle.node.web.WebService;
import org.trestle.node.web.join.CallSearch;
import org.trestle.node.web.join.JoinRoute;
import org.trestle.node.web.join.OtherNodes;
import org.trestle.node.web.login.Administrators;
import org.trestle.node.web.login.Callers;
import org.trestle.node.web.older.OlderRoute;
import org.trestle.xmpp.session.DrainingNodes;

/** Builds a node's commands and the remote interfaces that serve them: HTTPS and SSH. */
final class Administration {
    /** The capabilities in start order. */
    final List<Capability> capabilities;

    final Commands commands;

    private final NodeOptions options;
    private final NodeConfig config;
    private final Footing footing;
    private final ClusterNode cluster;
    private final Timers timers;
    private final SharedSettings settings;
    private final NodeAccess access;
    private final NodeServices services;
    private final Oversight oversight;

    Administration(NodeOptions options, Footing footing, NodeAccess access, NodeServices services, Oversight oversight)
            throws ConsoleException {
        this.options = options;
        this.config = options.node();
        this.footing = footing;
        this.cluster = footing.cluster;
        this.timers = footing.timers;
        this.settings = footing.settings;
        this.access = access;
        this.services = services;
        this.oversight = oversight;
        SshAccess sshAccess = new SshAccess(cluster.tables());
        SshPlace sshPlace = new SshPlace(options.ssh(), config.data());
        capabilities = new ArrayList<>(withCommands(sshAccess, sshPlace));
        commands = Capabilities.commands(capabilities);
        WebService web = web();
        // These serve the commands of the other capabilities, so they start last.
        capabilities.add(new WebCapability(web));
        capabilities.add(new SharedService(new SharedService.Parts(
                options,
                footing.loops,
                services.service,
                services.turn,
                web.server(),
                services.offers,
                services.keys,
                services.challenges,
                services.gate,
                footing.metrics)));
        capabilities.add(new SshService(
                new SshService.Parts(
                        config,
                        cluster,
                        sshPlace,
                        access.mechanisms,
                        access.operators,
                        sshAccess,
                        services.journal,
                        commands,
                        footing.files,
                        new KnownValues(cluster, access.operators, access.callBridges, settings, footing.files)),
                footing.metrics));
    }

    private List<Capability> withCommands(SshAccess sshAccess, SshPlace sshPlace) {
        return Capabilities.of(new Capabilities.Parts(
                cluster,
                cluster,
                settings,
                access.accounts,
                access.operators,
                access.callBridges,
                footing.random,
                new NamedFiles(footing.files, services.changes::now),
                Preflight.of(config),
                services.xmpp,
                services.people,
                oversight.watch,
                oversight.timeline,
                services.turn,
                new RelayRefusals(services.turn.journal(), cluster),
                oversight.allAlarms,
                new AlarmsOut(
                        options.alarms(), config.node().name(), cluster, oversight.alarms, timers, footing.metrics),
                oversight.diagnosis.dns(),
                oversight.diagnosis.probe(),
                oversight.diagnosis.doors(),
                new SshCommands.Parts(cluster, access.operators, sshAccess, sshPlace),
                backup(),
                new NodeDrain(new NodeDrain.Parts(
                        cluster,
                        services.xmpp,
                        services.turn,
                        config.listen().component(),
                        config.listen().shared(),
                        timers)),
                support(),
                new SyslogCommands(oversight.syslog, services.changes),
                oversight.diagnosis.ground()));
    }

    private BackupCommands.Parts backup() {
        NodeFiles ownFiles = new NodeFiles(config, options.turn().tls(), footing.files);
        Snapshots snapshots = new Snapshots(
                cluster, new Everyone(cluster), ownFiles, services.changes::now, services.desk, timers::now);
        return new BackupCommands.Parts(
                cluster,
                cluster,
                snapshots,
                ownFiles,
                services.xmpp,
                services.turn,
                services.changes,
                account -> access.accounts.standing(account).expiry() != null);
    }

    private SupportCommands.Parts support() {
        return new SupportCommands.Parts(
                new Everyone(cluster),
                oversight.watch,
                new Facts(new Facts.Parts(
                        options.given(),
                        services.changes::now,
                        () -> Map.of(
                                "XMPP and HTTPS",
                                services.keys.own(),
                                "TURN",
                                services.turn.identity().now()),
                        () -> Machine.now(config.data()),
                        timers::now)),
                new KnownSecrets(
                        access.callBridges,
                        services.turnTables,
                        services.others,
                        options.turn(),
                        options.alarms().webhook()),
                access.callBridges,
                services.desk,
                timers::now);
    }

    private WebService web() throws ConsoleException {
        Administrators administrators = new Administrators(new Administrators.Parts(
                cluster.tables(),
                cluster::serving,
                access.mechanisms,
                new Callers(access.accounts, access.operators, access.passwords),
                this::primary,
                services.journal,
                timers::now));
        OtherNodes elsewhere = new OtherNodes(services.relays::otherNodes);
        DrainingNodes draining = new DrainingNodes(cluster.tables());
        return new WebService(new WebService.Parts(
                config,
                options.web(),
                footing.loops,
                services.offers.buffers(),
                services.keys.keys(),
                footing.metrics,
                cluster::serving,
                () -> !draining.contains(cluster.self()) && !services.service.refusesClients(),
                () -> cluster.status().clustered(),
                services.service,
                options.xmpp().limits(),
                administrators,
                commands.verbs(),
                new OlderRoute.Parts(
                        cluster, settings, access.callBridges, services.others, oversight.allAlarms, timers::now),
                services.relays,
                new JoinRoute(
                        new CallSearch(
                                cluster.questions(),
                                cluster::status,
                                new CallSearch.Bridges(services.service::callBridges, services.service::ask)),
                        access.accounts,
                        elsewhere,
                        timers::now,
                        timers::nanos),
                elsewhere,
                new ChallengeRoute(services.challenges),
                footing.pages,
                services.gate));
    }

    private @Nullable String primary() {
        String domain = settings.domain();
        return domain == null ? config.domain() : domain;
    }
}
