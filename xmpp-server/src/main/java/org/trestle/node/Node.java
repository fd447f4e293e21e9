package org.trestle.node;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Operators;
import org.trestle.auth.accounts.PasswordStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.accounts.SshAccess;
import org.trestle.auth.accounts.TableAccounts;
import org.trestle.auth.callbridge.TableCallBridges;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.raft.AtomixEngine;
import org.trestle.cluster.time.SystemTimers;
import org.trestle.cluster.time.Timers;
import org.trestle.cluster.transport.TlsCredential;
import org.trestle.net.ServerIdentity;
import org.trestle.net.Transports;
import org.trestle.node.acme.Acme;
import org.trestle.node.acme.AcmeRows;
import org.trestle.node.acme.ChallengeRoute;
import org.trestle.node.acme.Challenges;
import org.trestle.node.alarms.Alarms;
import org.trestle.node.alarms.AllAlarms;
import org.trestle.node.alarms.BridgeAlarms;
import org.trestle.node.alarms.CertificateAlarms;
import org.trestle.node.alarms.ClockAlarms;
import org.trestle.node.alarms.ClusterAlarms;
import org.trestle.node.alarms.MachineAlarms;
import org.trestle.node.alarms.OtherRelayAlarms;
import org.trestle.node.alarms.RelayAlarms;
import org.trestle.node.alarms.ServiceAlarms;
import org.trestle.node.alarms.out.AlarmsOut;
import org.trestle.node.backup.BackupCommands;
import org.trestle.node.backup.NodeFiles;
import org.trestle.node.backup.Snapshots;
import org.trestle.node.cluster.Readiness;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Capability;
import org.trestle.node.console.Commands;
import org.trestle.node.dns.Resolver;
import org.trestle.node.doctor.Clocks;
import org.trestle.node.doctor.Machine;
import org.trestle.node.drain.DrainAlarms;
import org.trestle.node.drain.NodeDrain;
import org.trestle.node.journal.Journal;
import org.trestle.node.people.Entries;
import org.trestle.node.people.Everyone;
import org.trestle.node.people.LoginJournal;
import org.trestle.node.people.People;
import org.trestle.node.people.Settled;
import org.trestle.node.pki.DomainFiles;
import org.trestle.node.pki.FileArea;
import org.trestle.node.pki.KeptFiles;
import org.trestle.node.pki.NamedFiles;
import org.trestle.node.pki.NodeKeys;
import org.trestle.node.pki.PkiException;
import org.trestle.node.pki.Preflight;
import org.trestle.node.ports.Ports;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.settings.NodeState;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.shell.ConsoleServer;
import org.trestle.node.ssh.SshCommands;
import org.trestle.node.ssh.SshPlace;
import org.trestle.node.ssh.SshService;
import org.trestle.node.support.Facts;
import org.trestle.node.support.KnownSecrets;
import org.trestle.node.support.SupportCommands;
import org.trestle.node.syslog.Syslog;
import org.trestle.node.syslog.SyslogCommands;
import org.trestle.node.turn.ClusterRelays;
import org.trestle.node.turn.RelayRefusals;
import org.trestle.node.turn.TurnMeters;
import org.trestle.node.turn.TurnService;
import org.trestle.node.turn.TurnTables;
import org.trestle.node.turn.other.OfferedRelays;
import org.trestle.node.turn.other.OtherRelays;
import org.trestle.node.watch.Bridges;
import org.trestle.node.watch.Counters;
import org.trestle.node.watch.Watch;
import org.trestle.node.web.WebCapability;
import org.trestle.node.web.WebService;
import org.trestle.node.web.join.CallSearch;
import org.trestle.node.web.join.JoinRoute;
import org.trestle.node.web.join.OtherNodes;
import org.trestle.node.web.login.Administrators;
import org.trestle.node.web.login.Callers;
import org.trestle.node.web.older.OlderRoute;
import org.trestle.node.web.pages.PageFiles;
import org.trestle.node.xmpp.LoginMechanisms;
import org.trestle.node.xmpp.XmppOptions;
import org.trestle.node.xmpp.XmppService;
import org.trestle.node.xmpp.XmppSwitch;
import org.trestle.turn.net.TurnTls;
import org.trestle.xmpp.feature.jitsi.token.TokenMechanisms;
import org.trestle.xmpp.server.XmppServer;
import org.trestle.xmpp.session.DrainingNodes;

/** A whole node: builds its parts in order, hands each what it needs, and stops them in reverse order. */
final class Node implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Node.class);
    /** Long enough for a machine that is busy with other things: to end and start again would only cost it more. */
    private static final Duration CLUSTER_PATIENCE = Duration.ofMinutes(5);

    private static final Duration STOP_PATIENCE = Duration.ofSeconds(10);

    /** What is undone at the end, the last first. */
    private final Deque<Step> started = new ArrayDeque<>();

    private final NodeOptions options;
    private final NodeConfig config;

    /** One thing that stops. */
    private record Step(String name, AutoCloseable stop) {}

    private volatile Runnable renewal = () -> {};

    private Node(NodeOptions options) {
        this.options = options;
        this.config = options.node();
    }

    /** Starts a node, or fails with everything stopped that had been started. */
    static Node start(NodeOptions options) throws StartException {
        Node node = new Node(options);
        try {
            node.build();
            return node;
        } catch (StartException failed) {
            node.close();
            throw failed;
        } catch (IOException | PkiException | ConsoleException unusable) {
            node.close();
            throw new StartException(String.valueOf(unusable.getMessage()), unusable);
        }
    }

    /** Certificates may have been renewed. From any thread. */
    void renew() {
        renewal.run();
    }

    private void build() throws StartException, IOException, PkiException, ConsoleException {
        DataDirectory directory = DataDirectory.take(config.data());
        started.push(new Step("data directory", directory));
        NativeParts.place(config.data());
        NodeState state = NodeState.read(config.data());
        FileArea files = FileArea.in(config.data());
        files.keepOnly(state.folders());
        Ports.check(Capabilities.ports(config, state));

        EventLoopGroup loops = loops();
        started.push(new Step("event loops", () -> finish(loops)));
        EventLoop loop = loops.next();
        Timers timers = new SystemTimers(loop);
        PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        started.push(new Step("metrics", metrics::close));

        CompletionStage<ClusterNode> opening =
                ClusterNode.open(options.cluster().settings(config), loops, loop, timers, new AtomixEngine(), metrics);
        // Other threads read the log, which is a third of a start: meanwhile this one does what needs no cluster.
        PageFiles pages = new PageFiles();
        TurnTls.load();
        Capabilities.described(); // for what Java has to load and link for all commands
        ClusterNode cluster = await(opening);
        started.push(new Step("cluster", () -> await(cluster.close())));

        SecureRandom random = new SecureRandom();
        KeyDerivation derivation = KeyDerivation.standard(random);
        started.push(new Step("key derivation", derivation));
        ClusterKey clusterKey = new ClusterKey(cluster.tables(), random);
        SharedSettings settings = new SharedSettings(cluster.tables());
        TableAccounts accounts = new TableAccounts(
                cluster.tables(), derivation, timers::now, ServedDomains.only(() -> served(settings)));
        Operators operators = new Operators(cluster.tables(), derivation);
        PasswordStore passwords = new PasswordStore(accounts, operators);
        TableCallBridges callBridges = new TableCallBridges(cluster.tables(), random);
        List<X509Certificate> authorities =
                LoginMechanisms.authorities(options.xmpp().clients());
        SaslMechanisms mechanisms = new TokenMechanisms(
                cluster.tables(),
                LoginMechanisms.mechanisms(
                        options.xmpp().clients(),
                        authorities,
                        new AccountMechanisms.Keys(passwords, derivation, clusterKey),
                        settings::anonymous,
                        metrics),
                timers::now,
                timers::nanos);

        NodeChanges changes = new NodeChanges(config.data(), state, files::remove);
        Resolver resolver = new Resolver(() -> changes.now().dns(), Resolver::ofTheMachine);
        AcmeRows issued = new AcmeRows(cluster.tables());
        Challenges challenges = new Challenges(cluster.tables(), timers::now);
        NodeKeys keys = new NodeKeys(
                config,
                files,
                settings,
                state,
                now -> options.acme().enabled() ? issued.identity(now) : null,
                timers::now);
        cluster.services(() -> {
            ServerIdentity own = keys.own();
            return new TlsCredential(own.key(), own.chain());
        });
        TurnTables turnTables = new TurnTables(cluster.tables(), random);
        ClusterRelays relays = new ClusterRelays(cluster, turnTables, timers);
        TurnService turn = new TurnService(new TurnService.Parts(
                config,
                options.turn(),
                cluster,
                turnTables,
                relays,
                files,
                keys::own,
                changes,
                resolver::addresses,
                timers));
        keys.onReload(turn::refresh);
        started.push(new Step("turn meters", new TurnMeters(turn, metrics)));
        ExecutorService desk = LoginMechanisms.desk();
        started.push(new Step("people", desk::shutdownNow));
        LoginJournal journal = new LoginJournal(desk, System::currentTimeMillis);
        OtherRelays others = new OtherRelays(cluster.tables(), resolver::addresses);
        XmppOptions offers = new XmppOptions(
                config,
                options.xmpp(),
                keys.keys(),
                authorities,
                new OfferedRelays(relays, others, timers::now),
                journal);
        XmppService service = new XmppService(
                config,
                listening -> XmppServer.open(
                        offers.settings(listening),
                        cluster,
                        mechanisms,
                        accounts,
                        callBridges,
                        loops,
                        timers,
                        metrics));
        XmppSwitch xmpp =
                new XmppSwitch(new XmppSwitch.Parts(options.xmpp(), cluster, settings, keys, service, changes));
        Entries entries = new Entries(cluster.directory(), accounts, callBridges, settings);
        People people = new People(cluster, entries, service::online, journal, desk);
        DomainFiles domainFiles = new DomainFiles(settings, Preflight.of(config), timers::now);
        Acme acme = new Acme(new Acme.Parts(
                options.acme(),
                cluster,
                settings,
                issued,
                challenges,
                Preflight.of(config),
                config.listen().shared() != 0,
                () -> changes.now().certificate() == null && config.tls().key() == null,
                () -> changes.later(xmpp::renew),
                timers::now));
        started.push(new Step("orders of certificates", acme));
        OtherRelayAlarms ofOthers = new OtherRelayAlarms(others, timers);
        started.push(new Step("other relays", ofOthers));
        ofOthers.begin();
        Syslog syslog = new Syslog(config.node().name());
        Clocks clocks = new Clocks(config.node().name(), new Everyone(cluster), timers::now);
        Settled settled = new Settled(callBridges, cluster.directory(), timers::now);
        Alarms alarms = new Alarms(
                List.of(
                        new ClusterAlarms(cluster),
                        new CertificateAlarms(
                                List.of(keys::concerns, turn::concerns, domainFiles::concerns, acme::concerns)),
                        new RelayAlarms(turn.journal(), timers::now),
                        new BridgeAlarms(
                                callBridges,
                                settings::domainNames,
                                cluster.directory(),
                                journal::refusals,
                                settled,
                                timers::now),
                        ofOthers,
                        new ClockAlarms(clocks, timers::nanos),
                        new MachineAlarms(config.node().name(), () -> Machine.now(config.data())),
                        new ServiceAlarms(config.node().name(), xmpp::enabled, turn::trouble),
                        new DrainAlarms(cluster),
                        syslog),
                timers);
        AllAlarms allAlarms = new AllAlarms(alarms, cluster);
        Bridges bridges = new Bridges(cluster, callBridges, settings);
        Watch watch = new Watch(cluster, timers, new Counters(metrics), bridges);
        Journal timeline = new Journal(config.data(), cluster, bridges::name, timers, changes::later);
        Diagnosis diagnosis = new Diagnosis(
                cluster,
                settings,
                config,
                watch,
                relays,
                changes,
                resolver,
                callBridges,
                journal,
                settled,
                () -> xmpp.serving().running(),
                clocks);
        started.push(new Step("diagnosis", diagnosis));
        SshAccess sshAccess = new SshAccess(cluster.tables());
        SshPlace sshPlace = new SshPlace(options.ssh(), config.data());
        NodeFiles ownFiles = new NodeFiles(config, options.turn().tls(), files);
        Snapshots snapshots = new Snapshots(cluster, new Everyone(cluster), ownFiles, changes::now, desk, timers::now);
        List<Capability> capabilities = new ArrayList<>(Capabilities.of(new Capabilities.Parts(
                cluster,
                cluster,
                settings,
                accounts,
                operators,
                callBridges,
                random,
                new NamedFiles(files, changes::now),
                Preflight.of(config),
                xmpp,
                people,
                watch,
                timeline,
                turn,
                new RelayRefusals(turn.journal(), cluster),
                allAlarms,
                new AlarmsOut(options.alarms(), config.node().name(), cluster, alarms, timers),
                diagnosis.dns(),
                diagnosis.probe(),
                diagnosis.doors(),
                new SshCommands.Parts(cluster, operators, sshAccess, sshPlace),
                new BackupCommands.Parts(
                        cluster,
                        cluster,
                        snapshots,
                        ownFiles,
                        xmpp,
                        turn,
                        changes,
                        account -> accounts.standing(account).expiry() != null),
                new NodeDrain(new NodeDrain.Parts(
                        cluster,
                        xmpp,
                        turn,
                        config.listen().component(),
                        config.listen().shared(),
                        timers)),
                new SupportCommands.Parts(
                        new Everyone(cluster),
                        watch,
                        new Facts(new Facts.Parts(
                                options.given(),
                                changes::now,
                                () -> Map.of(
                                        "XMPP and HTTPS",
                                        keys.own(),
                                        "TURN",
                                        turn.identity().now()),
                                () -> Machine.now(config.data()),
                                timers::now)),
                        new KnownSecrets(
                                callBridges,
                                turnTables,
                                others,
                                options.turn(),
                                options.alarms().webhook()),
                        callBridges,
                        desk,
                        timers::now),
                new SyslogCommands(syslog, changes),
                diagnosis.ground())));
        Commands commands = Capabilities.commands(capabilities);
        Administrators administrators = new Administrators(new Administrators.Parts(
                cluster.tables(),
                cluster::serving,
                mechanisms,
                new Callers(accounts, operators, passwords),
                () -> primary(settings),
                journal,
                timers::now));
        OtherNodes elsewhere = new OtherNodes(relays::otherNodes);
        DrainingNodes draining = new DrainingNodes(cluster.tables());
        WebService web = new WebService(new WebService.Parts(
                config,
                options.web(),
                loops,
                keys.keys(),
                metrics,
                cluster::serving,
                () -> !draining.contains(cluster.self()),
                () -> cluster.status().clustered(),
                service,
                options.xmpp().limits(),
                administrators,
                commands.verbs(),
                new OlderRoute.Parts(cluster, settings, callBridges, others, allAlarms, timers::now),
                relays,
                new JoinRoute(
                        new CallSearch(
                                cluster.questions(),
                                cluster::status,
                                new CallSearch.Bridges(service::callBridges, service::ask)),
                        accounts,
                        elsewhere,
                        timers::now,
                        timers::nanos),
                elsewhere,
                new ChallengeRoute(challenges),
                pages));
        // They serve what the others can do, and come after them.
        capabilities.add(new WebCapability(web));
        capabilities.add(new SharedService(new SharedService.Parts(
                options, loops, service, turn, web.server(), offers, keys, challenges, metrics)));
        capabilities.add(new SshService(new SshService.Parts(
                config,
                cluster,
                sshPlace,
                mechanisms,
                operators,
                sshAccess,
                journal,
                commands,
                files,
                new KnownValues(cluster, operators, callBridges, settings, files))));
        capabilities.forEach(each -> started.push(new Step(each.name(), each)));
        Readiness readiness = new Readiness(config, cluster, clusterKey, settings, changes);
        started.push(new Step(readiness.name(), readiness));
        started.push(new Step("changes", changes));
        Renewal certificates = new Renewal(options, changes, () -> {
            turn.renew();
            domainFiles.renew(changes.now());
            xmpp.renew();
        });
        started.push(new Step("renewal of certificates", certificates));
        renewal = () -> {
            certificates.now();
            acme.now();
        };
        for (Capability capability : capabilities) {
            capability.begin();
        }
        certificates.begin();
        acme.begin();
        ConsoleServer console = ConsoleServer.open(
                config.data(),
                config.console(),
                (typed, terminal) -> commands.run(typed, new KeptFiles(terminal, files)));
        started.push(new Step("console", console));
        log.info("node {} runs with its data in {}", config.node().name(), config.data());
        readiness.begin(); // last: who reads READY may type a command at once
    }

    /** The domain of the configuration counts from the start, though it is committed only when there is a leader. */
    private List<String> served(SharedSettings settings) {
        List<String> names = settings.domainNames();
        String configured = config.domain();
        return names.isEmpty() && configured != null ? List.of(configured) : names;
    }

    private @Nullable String primary(SharedSettings settings) {
        String domain = settings.domain();
        return domain == null ? config.domain() : domain;
    }

    /** One loop for each processor: more would only wake each other for stanzas that could have gone out together. */
    private static EventLoopGroup loops() {
        return Transports.group(Math.max(2, Runtime.getRuntime().availableProcessors()), "loop");
    }

    private static void finish(EventLoopGroup loops) throws InterruptedException {
        loops.shutdownGracefully(0, STOP_PATIENCE.toSeconds(), TimeUnit.SECONDS).await(STOP_PATIENCE.toMillis());
    }

    private static <T> T await(CompletionStage<T> stage) throws StartException {
        try {
            return stage.toCompletableFuture().get(CLUSTER_PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            throw new StartException(cause.getMessage() == null ? cause.toString() : cause.getMessage(), cause);
        } catch (TimeoutException late) {
            throw new StartException(
                    "the cluster's part did not answer within " + CLUSTER_PATIENCE.toSeconds() + " s", late);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new StartException("stopped while starting", stopping);
        }
    }

    /** Stops everything, the last started first; what fails to stop is logged and left. */
    @Override
    public void close() {
        while (!started.isEmpty()) {
            Step step = started.pop();
            try {
                step.stop().close();
            } catch (Exception failed) {
                // The last resort of stopping: the other parts still have to stop.
                log.warn("{} did not stop in good order: {}", step.name(), failed.toString());
            }
        }
    }
}
