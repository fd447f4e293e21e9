package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.upgrade.ReleasedBuild;

/**
 * Tests the Debian package on a temporary overlay of a minimal Debian system. All writes stay in memory, and the
 * overlay has its own network.
 */
@Timeout(600)
@Tag("release")
final class PackageIT {
    private final TestResources closing = new TestResources();
    private Path machine;
    private List<String> inside;

    @BeforeEach
    void copy(TestInfo test) throws Exception {
        boolean isDebian12 = test.getTags().contains(RootOverlay.DEBIAN_12);
        Programs.need("ip", "dpkg");
        Namespaces network;
        Path place = Files.createTempDirectory("trestle-it-");
        closing.add(() -> Files.delete(place));
        machine = place.resolve("machine");
        try {
            network = closing.add(Namespaces.open());
            RootOverlay.mount(place, closing, List.of(), isDebian12 ? RootOverlay.DEBIAN_12 : RootOverlay.DEBIAN_13);
            mount(machine.resolve("proc"), "-t", "proc", "proc");
            mount(machine.resolve("dev"), "--bind", "/dev");
            mount(machine.resolve("run"), "-t", "tmpfs", "tmpfs"); // The overlay has no running systemd.
        } catch (IOException notPermitted) {
            abort("SKIPPED: files cannot be laid over this machine's: " + notPermitted.getMessage());
            return;
        }
        inside = new ArrayList<>(network.wrapper(1));
        inside.addAll(List.of("chroot", machine.toString()));
        inside.addAll(SystemdMachines.ENVIRONMENT);
        String java = isDebian12 ? "default-jre-headless" : "openjdk-25-jre-headless";
        runInside("apt-get", "install", java, "adduser", "curl", "openssl");
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    private void mount(Path where, String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("mount"));
        command.addAll(List.of(options));
        command.add(where.toString());
        Shell.run(command.toArray(String[]::new));
        closing.add(() -> Shell.run("umount", where.toString()));
    }

    private String runInside(String... words) throws IOException, InterruptedException {
        return Shell.run(Stream.concat(inside.stream(), Stream.of(words)).toArray(String[]::new));
    }

    @Test
    void isUpgradedFromTheLastReleaseServesAndLeavesNothingBehind() throws Exception {
        Path present = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
        Files.copy(
                ReleasedBuild.LAST.isAvailable() ? ReleasedBuild.LAST.debian() : present,
                machine.resolve("released.deb"));
        Files.copy(present, machine.resolve("trestle.deb"));
        String output = runInside("dpkg", "-i", "/released.deb");
        assertTrue(output.contains("runuser -u trestle -- trestle run"), output);

        Process node = start();
        runInside("xmpp", "domain", "example.com");
        Files.writeString(machine.resolve("password"), "alice's\n");
        runInside("xmpp", "user", "add", "alice@example.com", "--password-file", "/password");
        stop(node);

        List<String> withoutSystemd = inside;
        boolean booted = boot();
        if (booted) {
            runInside("systemctl", "start", "trestle"); // The new unit stops the old node.
        }
        runInside("dpkg", "-i", "/trestle.deb");
        assertEquals("root:trestle 640\n", runInside("stat", "--format", "%U:%G %a", "/etc/trestle/trestle.conf"));
        for (String file : List.of(
                "man/man1/xmpp.1.gz",
                "man/man5/trestle.conf.5.gz",
                "bash-completion/completions/xmpp",
                "doc/trestle/netty/META-INF/NOTICE.txt",
                "doc/trestle/how-to/install.md")) {
            assertTrue(Files.exists(machine.resolve("usr/share").resolve(file)), file);
        }
        assertTrue(Files.exists(machine.resolve("usr/lib/trestle/conf/examples/nginx-jitsi.conf")));
        // With systemd, the node answers when the package is installed.
        Process again = booted ? null : start();
        assertTrue(runInside("xmpp", "user", "list").contains("alice@example.com"));
        aliceLogsIn("-connect", "127.0.0.1:5222");
        if (again != null) {
            stop(again);
        }

        if (booted) {
            hostsASpace();
            runsAConnector();
            assertTrue(runInside("sh", "-c", "! trestle edge init 2>&1").contains("runs a node that is in use"));
            aSingleNodeRestartsWithoutADrain();
            staysDownWithAWrongOption("trestle-turn", "turn.conf");
            staysDownWithAWrongOption("trestle", "trestle.conf");
            becomesAnEdge();
        }

        runInside("dpkg", "-r", "trestle");
        assertFalse(Files.exists(machine.resolve("usr/lib/trestle")), "the programs are removed");
        assertTrue(Files.exists(machine.resolve("var/lib/trestle/cluster")), "the data is kept");
        runInside("cp", "-a", "/var/lib/trestle", "/srv/its data");
        runInside("dpkg", "-P", "trestle");
        assertFalse(Files.exists(machine.resolve("var/lib/trestle")));
        assertFalse(Files.exists(machine.resolve("etc/trestle")));

        inside = withoutSystemd;
        tarballRunsWithExistingData("/srv/its data");
    }

    @Test
    void aConnectorsHostGetsNoNodeAndKeepsItsConnectorThroughReloadsAndUpgrades() throws Exception {
        Files.copy(ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling(".")), machine.resolve("trestle.deb"));
        assumeTrue(boot(), "systemd cannot boot in a container on this host");
        String installed = "/var/lib/trestle/connector.conf";
        Files.writeString(machine.resolve("connector.conf"), "trestle.connector.client-port = 5322");
        runInside("install", "-D", "-m", "600", "/connector.conf", installed);
        runInside("dpkg", "-i", "/trestle.deb");
        runInside("sh", "-c", "systemctl enable --now trestle-connector || ! journalctl -u trestle-connector");
        String process = runInside("systemctl", "show", "--property=MainPID", "trestle-connector");

        String upgrade = runInside("apt-get", "install", "--reinstall", "/trestle.deb");
        assertTrue(upgrade.contains("Service restarts being deferred"), "needrestart has run: " + upgrade);
        assertFalse(upgrade.contains("disabled or a static unit"), upgrade);
        runInside("sed", "-i", "s/^version=.*/version=99.0.0/", "/usr/lib/trestle/lib/build.properties");
        awaitConnectorStatus("Status:.*restart pending");
        runInside("sed", "-i", "s/5322/wrong/", installed);
        runInside("sh", "-c", "! systemctl reload trestle-connector");
        runInside("sed", "-i", "s/wrong/5323/", installed);
        runInside("systemctl", "reload", "trestle-connector");
        awaitConnectorStatus("reloaded.*127.0.0.1:5323");

        assertEquals(process, runInside("systemctl", "show", "--property=MainPID", "trestle-connector"));
        runInside("sh", "-c", "! systemctl is-enabled trestle && ! test -e /var/lib/trestle/cluster");

        runInside("dpkg", "-P", "trestle");
        assertEquals("", runInside("find", "/etc/systemd/system", "/var/backups", "-name", "trestle*"));
    }

    @Test
    void aMaskedUnitStaysMaskedAndNothingIsPrepared() throws Exception {
        bootWithPackage();
        runInside("systemctl", "mask", "trestle");
        runInside("dpkg", "-i", "/trestle.deb");

        assertContains("trestle.service is masked", runInside("dpkg", "-i", "/trestle.deb"));

        assertNothingWasPrepared();
        assertFalse(Files.exists(machine.resolve("var/lib/trestle/cluster")), "no node has run");
        runInside(
                "sh",
                "-c",
                "systemctl unmask trestle && systemctl enable --now trestle && xmpp cluster status --check");
        runInside("systemctl", "mask", "trestle");
        runInside("dpkg", "-P", "trestle");
        runInside("sh", "-c", "! systemctl is-active trestle");
    }

    private void assertNothingWasPrepared() throws IOException, InterruptedException {
        assertEquals("", shell("find /usr/lib/trestle/lib -name '*.jsa*'; journalctl --quiet --unit trestle-prepare"));
    }

    /** A node with an account of its own refuses to join, so the package must not advise adding one. */
    @Test
    void theAdviceAfterTheFirstInstallationLeadsToACluster() throws Exception {
        bootWithPackage();
        String advice = shell("dpkg -i /trestle.deb");
        assertFalse(advice.contains("user add"), advice);
        assertContains("\"xmpp domain DOMAIN\", and then \"xmpp cluster invite\"", advice);
        assertContains("xmpp cluster join ", shell("xmpp domain example.com && xmpp cluster invite"));
        assertContains("/usr/share/doc/trestle/how-to/install.md", advice);
    }

    @Test
    @Timeout(1200)
    void thePreparationObeysThePolicyReportsItsFailureAndIsRepeatedAtTheNextStart() throws Exception {
        bootWithPackage();
        shell("printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d");
        shell("dpkg -i /trestle.deb");
        assertNothingWasPrepared();

        // The idle class would leave the preparation no time on a busy test host.
        String dropIn = "/etc/systemd/system/trestle-prepare.service.d/test.conf";
        String awaitEnd =
                "while systemctl list-jobs | grep -q trestle || systemctl --quiet is-active trestle-prepare; do sleep 1; done";
        shell("mkdir $(dirname " + dropIn
                + "); printf '[Service]\\nCPUSchedulingPolicy=other\\nEnvironment=TMPDIR=/missing\\n' >" + dropIn);
        shell("systemctl daemon-reload && systemctl start trestle; " + awaitEnd);
        assertContains("its preparation has failed: mktemp", shell("trestle doctor || true"));

        shell("sed -i /TMPDIR/d " + dropIn + " && systemctl daemon-reload && systemctl restart trestle; " + awaitEnd);
        assertFalse(shell("trestle doctor || true").contains("preparation"));
        assertContains("node.aot is current", shell("trestle prepare --if-outdated"));
        String showOrigins = "cat /usr/lib/trestle/lib/*.origin";
        String origins = shell(showOrigins);

        // With little memory, the service prepares the quick form.
        shell("echo 'MemAvailable: 2000000 kB' >/meminfo && echo BindReadOnlyPaths=/meminfo:/proc/meminfo >>" + dropIn);
        shell("systemctl daemon-reload; " + SystemdMachines.UPDATE_JAVA + "; " + awaitEnd);
        assertEquals(origins, shell(showOrigins), "the policy forbids the preparation");
        shell("rm /usr/sbin/policy-rc.d; " + SystemdMachines.UPDATE_JAVA + "; " + awaitEnd);
        assertNotEquals(origins, shell(showOrigins));
        assertContains("classes.jsa is current", shell("trestle prepare --quick --if-outdated"));
    }

    /** The layouts of docs/how-to/install.md. Each script moves the data of a stopped node. */
    private enum Layout {
        VOLUME("/var/lib/trestle", false, """
                mv /var/lib/trestle /tmp/data
                mount --mkdir -t tmpfs volume /var/lib/trestle
                cp -a /tmp/data/. /var/lib/trestle
                mkdir -m 700 /var/lib/trestle/lost+found"""),
        VOLUMES_FOR_STORE_AND_UPLOADS("/var/lib/trestle", false, """
                cd /var/lib/trestle
                install -d -o trestle -m 700 store
                mv store /tmp/store
                for part in store uploads; do mount --mkdir -t tmpfs -o uid=$(id -u trestle),mode=700 volume $part; done
                cp -a /tmp/store/. store"""),
        LINK("/srv/trestle", true, """
                mv /var/lib/trestle /srv/trestle
                ln -s /srv/trestle /srv/link
                echo 'trestle.data = /srv/link' >>/etc/trestle/trestle.conf"""),
        OTHER_DIRECTORY("/srv/trestle", true, """
                mv /var/lib/trestle /srv/trestle
                echo 'trestle.data = /srv/trestle' >>/etc/trestle/trestle.conf""");

        final String data;
        final boolean isOutside;
        final String script;

        Layout(String data, boolean isOutside, String script) {
            this.data = data;
            this.isOutside = isOutside;
            this.script = script;
        }
    }

    @ParameterizedTest
    @EnumSource
    void isUpgradedRestartedReinstalledAndPurgedInEveryLayout(Layout layout) throws Exception {
        Files.copy(ReleasedBuild.LAST.debian(), machine.resolve("released.deb"));
        bootWithPackage();
        shell("dpkg -i /released.deb && xmpp domain example.com && systemctl stop trestle");
        shell(layout.script);
        if (layout.isOutside) {
            editUnit(fromManual("install.md", "(?s)\\[Unit].*?ReadWritePaths=\\S+"));
        }
        editUnit("[Service]\n" + fromManual("backup.md", "ReadWritePaths=[^`]+"));
        shell("systemctl start trestle");

        assertContains("SUCCESS: ", shell("dpkg -i --force-confold /trestle.deb"));
        assertContains("example.com", shell("xmpp"));
        assertContains("Cluster: STANDALONE", shell("trestle status"));
        assertContains("has lost no service", shell("xmpp node restart"));
        assertFalse(shell("trestle doctor --node " + layout.data + " || true").contains("no node is running"));

        shell("dpkg -r trestle && dpkg -i /trestle.deb");
        assertContains("example.com", shell("xmpp"));
        shell("dpkg -P trestle");
        assertEquals(
                layout.isOutside ? "kept\n" : "",
                shell("[ ! -e " + layout.data + "/cluster ] || echo kept; find /var/lib -path '*/trestle/*' -type f"));
    }

    @Test
    void aRestartRefusesOrReportsWhatWouldHarmTheNode() throws Exception {
        Files.copy(ReleasedBuild.LAST.debian(), machine.resolve("released.deb"));
        bootWithPackage();
        shell("dpkg -i /released.deb && xmpp domain example.com && cp /etc/trestle/trestle.conf /good.conf");
        String process = shell("systemctl show --property=MainPID trestle");

        shell("echo 'trestle.log.levl = debug' >>/etc/trestle/trestle.conf");
        assertContains("no option trestle.log.levl", shell("dpkg -i --force-confold /trestle.deb"));
        shell("cp /good.conf /etc/trestle/trestle.conf");
        editUnit("[Service]\nReadWritePaths=/mnt/backups");
        assertContains("/mnt/backups names a missing path", shell("! trestle node restart"));
        shell("rm -r /etc/systemd/system/trestle.service.d && systemctl daemon-reload");
        assertContains("with sudo", shell("! runuser -u trestle trestle node restart"));
        assertEquals(process, shell("systemctl show --property=MainPID trestle"));

        shell("trestle node restart && install -d -o trestle /srv/trestle");
        shell("echo 'a long passphrase' | trestle backup schedule set /var/backups/trestle --password-file -");
        shell("echo 'trestle.data = /srv/trestle' >>/etc/trestle/trestle.conf");
        String remedy = "ReadWritePaths=-/srv/trestle";
        assertContains(remedy, shell("! trestle node restart"));
        assertContains(remedy, shell("! trestle node restart --force"));
    }

    /** A second member on the same machine holds the slot, and a sleeping service stands for a connector's program. */
    @Test
    void aMachineKeepsItsServicesUntilItsNodeHasTheTurn() throws Exception {
        bootWithPackage();
        shell("""
                install -D -m 644 /dev/null /etc/trestle/trestle.conf
                echo 'trestle.listen.address = 127.0.0.1' >/etc/trestle/trestle.conf
                dpkg -i --force-confold /trestle.deb
                echo 'trestle { data = /srv/other, node.name = other, listen.address = 127.0.0.2 }' >/other.conf
                systemd-run -p DefaultDependencies=no -p Type=notify -p NotifyAccess=all trestle run --config /other.conf
                xmpp domain example.com
                $(xmpp cluster invite | grep -om 1 'xmpp cluster join [0-9][^ ]* [^ ]*') --node /srv/other
                trestle connector init
                printf '[Service]\\nExecStart=sleep 1d\\n[Install]\\nWantedBy=multi-user.target' >/etc/systemd/system/program.service
                systemctl enable --now trestle-connector program
                systemctl start multi-user.target
                trestle node restart-slot take --node /srv/other
                systemctl --no-block start reboot.target --job-mode=replace-irreversibly""");

        awaitOutput("waiting for the restart slot: other is restarting", "journalctl", "--unit=trestle-shutdown");
        assertEquals("active\nactive\nactive\n", shell("systemctl is-active trestle trestle-connector program"));
        shell("trestle node restart-slot release --node /srv/other");
    }

    private void bootWithPackage() throws IOException, InterruptedException {
        Files.copy(ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling(".")), machine.resolve("trestle.deb"));
        assumeTrue(boot(), "systemd cannot boot in a container on this host");
    }

    private String shell(String script) throws IOException, InterruptedException {
        return runInside("sh", "-c", "sh -ec \"$0\" || ! journalctl --lines=40 --unit='trestle*'", script);
    }

    /** Does what {@code systemctl edit trestle} does. */
    private void editUnit(String lines) throws IOException, InterruptedException {
        String directory = "/etc/systemd/system/trestle.service.d";
        shell("mkdir -p " + directory + "; echo '" + lines + "' >>" + directory
                + "/override.conf; systemctl daemon-reload");
    }

    private static String fromManual(String page, String regex) throws IOException {
        Matcher found = Pattern.compile(regex).matcher(Files.readString(Path.of("../docs/how-to", page)));
        assertTrue(found.find(), regex + " in " + page);
        return found.group();
    }

    private static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    private void awaitConnectorStatus(String pattern) {
        awaitOutput(pattern, "systemctl", "status", "--full", "trestle-connector");
    }

    private void awaitOutput(String pattern, String... command) {
        Supplier<String> status = () -> {
            try {
                return runInside(command);
            } catch (IOException | InterruptedException failed) {
                throw new AssertionError(failed);
            }
        };
        Await.untilTrue(
                Await.TIMEOUT,
                status,
                () -> Pattern.compile(pattern).matcher(status.get()).find());
    }

    @Test
    void thePackageWithARuntimeReplacesTheOtherAndRunsOnItsOwnJava() throws Exception {
        copyBothPackages();
        runInside("dpkg", "-i", "/plain.deb");
        runInside("dpkg", "-i", "/complete.deb");

        Process node = start();
        runInside("xmpp", "domain", "example.com");
        List<String> programs = node.descendants()
                .flatMap(each -> each.info().command().stream())
                .toList();
        assertTrue(
                programs.stream().anyMatch(each -> each.endsWith("/usr/lib/trestle/runtime/bin/java")),
                programs::toString);
        stop(node);
        runInside("dpkg", "-r", "trestle");
        assertFalse(Files.exists(machine.resolve("usr/lib/trestle")), "the runtime is removed");
    }

    /** Release 1.6.0 is the last one that runs on the Java of Debian 12. */
    @Test
    @Tag(RootOverlay.DEBIAN_12)
    void aHostWithoutJava25KeepsItsNodeUntilItGetsThePackageWithARuntime() throws Exception {
        copyBothPackages();
        Files.copy(ReleasedBuild.V1_6_0.debian(), machine.resolve("released.deb"));
        runInside("dpkg", "-i", "/released.deb");
        Process released = start();
        runInside("xmpp", "domain", "example.com");
        runInside("xmpp", "callbridge", "add", "cb1");

        String refusal = runInside("sh", "-c", "! apt-get install /plain.deb 2>&1");
        assertTrue(refusal.contains("openjdk-25-jre-headless"), refusal);
        assertTrue(runInside("trestle", "version").contains(ReleasedBuild.V1_6_0.reportedVersion()));
        assertTrue(runInside("xmpp", "callbridge", "list").contains("cb1"));

        stop(released);
        runInside("dpkg", "-i", "/complete.deb");
        Process upgraded = start();
        assertFalse(runInside("trestle", "version").contains(ReleasedBuild.V1_6_0.reportedVersion()));
        assertTrue(runInside("xmpp", "callbridge", "list").contains("cb1"));
        stop(upgraded);
    }

    private void copyBothPackages() throws IOException, InterruptedException {
        Path plain = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
        String architecture = Shell.run("dpkg", "--print-architecture").strip();
        Path complete = Path.of(plain.toString().replace("_all.deb", "_" + architecture + ".deb"));
        assumeTrue(
                Files.exists(complete),
                "skipped: there are no release artifacts; \"mvn verify -Prelease\" builds them");
        Files.copy(plain, machine.resolve("plain.deb"));
        Files.copy(complete, machine.resolve("complete.deb"));
    }

    /** Runs the remaining commands of docs/how-to/spaces.md, and kills the bridge, which systemd must restart. */
    private void hostsASpace() throws IOException, InterruptedException {
        runInside("sh", "-c", "systemctl mask janus && apt-get install --no-install-recommends janus");
        runInside("trestle", "bridge", "init");
        // The container has only loopback, where the default mode would not start Janus.
        runInside("sh", "-c", "echo 'trestle.bridge.media = janus' >>/var/lib/trestle/bridge.conf");
        runInside("systemctl", "enable", "--now", "trestle-bridge");
        assertTrue(runInside("trestle", "space", "add", "Team", "--call-id", "1000", "--passcode", "none")
                .contains("/join/1000?secret="));
        awaitBridgeStarts(1);
        runInside("systemctl", "kill", "--signal=KILL", "trestle-bridge");
        awaitBridgeStarts(2);
        janusIsIsolated();
        String answer =
                runInside("curl", "--silent", "--insecure", "--data", "call=1000", "https://127.0.0.1:8443/api/join");
        assertTrue(answer.contains("\"ticket\":"), answer);
        runInside("systemctl", "stop", "trestle-bridge");
    }

    /** Runs the commands of docs/how-to/connector.md for a program on the node's host. */
    private void runsAConnector() throws IOException, InterruptedException {
        runInside("trestle", "connector", "init");
        runInside("systemctl", "enable", "--now", "trestle-connector");
        aliceLogsIn("-connect", "127.0.0.1:5322", "-starttls", "xmpp", "-xmpphost", "example.com");
        assertTrue(Files.exists(machine.resolve("var/lib/trestle-connector/connector-certificate/tls/self.crt")));
        runInside("systemctl", "stop", "trestle-connector");
    }

    /** Exactly one Janus runs, because that of the killed bridge has ended. It has its own user and no core dumps. */
    private void janusIsIsolated() throws IOException, InterruptedException {
        String janus = runInside("sh", "-ec", """
                for process in $(grep -lx janus /proc/[0-9]*/comm 2>/dev/null); do
                  cd "${process%/comm}"
                  case $(stat --format %u .) in 0 | "$(id -u trestle)") echo shared user ;; *) echo own user ;; esac
                  wc -c <environ
                  grep -c 'core file size  *0  *0 ' limits
                done
                """);
        assertEquals("own user\n0\n1\n", janus, runInside("journalctl", "--unit", "trestle-bridge"));
    }

    private void awaitBridgeStarts(int count) {
        Supplier<String> journal = () -> {
            try {
                return runInside("journalctl", "--unit", "trestle-bridge");
            } catch (IOException | InterruptedException failed) {
                throw new AssertionError(failed);
            }
        };
        Await.untilTrue(Await.TIMEOUT, journal, () -> journal.get().split("READY", -1).length > count);
    }

    /**
     * Runs the tarball from a path with a space, as a user who has no write access to it, no home directory and no
     * locale.
     */
    private void tarballRunsWithExistingData(String data) throws IOException, InterruptedException {
        unpack(Files.createDirectories(machine.resolve("opt/an archive")));
        runInside("chmod", "-R", "a=rX", "/opt/an archive");
        runInside("chown", "-R", "nobody", data);
        String program = "/opt/an archive/bin/trestle";
        Process node = start("nobody", "env", "-i", "PATH=/usr/bin:/bin", program, "run", "--node", data);
        aliceLogsIn("-connect", "127.0.0.1:5222");
        stop(node);
    }

    /**
     * Only {@code -Prelease} builds the archive with a bundled Java runtime. Otherwise the distribution without one is
     * used.
     */
    private static void unpack(Path folder) throws IOException, InterruptedException {
        String ending = "-linux-" + System.getProperty("os.arch") + ".tar.gz";
        try (Stream<Path> made = Files.list(NodeProcess.DISTRIBUTION.resolveSibling("."))) {
            Optional<String> archive = made.map(Path::toString)
                    .filter(name -> name.endsWith(ending))
                    .findFirst();
            if (archive.isPresent()) {
                Shell.run("tar", "-xf", archive.get(), "--strip-components=1", "-C", folder.toString());
            } else {
                Shell.run("cp", "-a", NodeProcess.DISTRIBUTION + "/.", folder.toString());
            }
        }
    }

    /** Logs in from inside, because a booted container is not reachable from outside. */
    private void aliceLogsIn(String... server) throws IOException {
        String proof = Base64.getEncoder().encodeToString("\0alice\0alice's".getBytes(StandardCharsets.UTF_8));
        Path sent = Files.writeString(
                machine.resolve("sent"),
                "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'"
                        + " to='example.com' version='1.0'>"
                        + "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>" + proof + "</auth>");
        File heard = machine.resolve("heard").toFile();
        List<String> command = new ArrayList<>(inside);
        command.addAll(List.of("openssl", "s_client", "-quiet"));
        command.addAll(List.of(server));
        Process client = new ProcessBuilder(command)
                .redirectInput(sent.toFile())
                .redirectErrorStream(true)
                .redirectOutput(heard)
                .start();
        closing.add(() -> client.destroyForcibly().waitFor());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "alice can log in: " + read(heard),
                () -> read(heard).contains("<success"));
    }

    private void aSingleNodeRestartsWithoutADrain() throws IOException, InterruptedException {
        runInside("systemctl", "restart", "trestle");
        runInside("xmpp", "cluster", "status", "--check");
        String journal = runInside("journalctl", "--unit", "trestle");
        assertTrue(journal.contains(" stopped\n"), journal);
        assertFalse(journal.contains("this node is alone") || journal.contains("the node does not answer"), journal);
    }

    /** Starts a node without data, as a new installation does, and replaces it with an edge in one command. */
    private void becomesAnEdge() throws IOException, InterruptedException {
        Files.writeString(machine.resolve("etc/trestle/trestle.conf"), "");
        runInside("sh", "-c", "mv /var/lib/trestle /var/lib/trestle.used");
        runInside("systemctl", "restart", "trestle");

        String output = runInside(
                "sh", "-c", "trestle edge init --inner 127.0.0.1 || { journalctl -n 60 -u trestle-edge; exit 1; }");

        assertTrue(output.contains(" 127.0.0.1 trestle-edge-"), output);
        assertEquals("active\n", runInside("systemctl", "is-active", "trestle-edge"));
        assertEquals("disabled\n", runInside("systemctl", "show", "--value", "--property", "UnitFileState", "trestle"));
        assertEquals("root:trestle 640\n", runInside("stat", "--format", "%U:%G %a", "/etc/trestle/edge.conf"));
        runInside("sh", "-c", "rm -r /var/lib/trestle && mv /var/lib/trestle.used /var/lib/trestle");
    }

    private void staysDownWithAWrongOption(String unit, String file) throws IOException, InterruptedException {
        Path configuration = Files.writeString(machine.resolve("etc/trestle").resolve(file), "trestle.lisen = 1\n");
        runInside("chmod", "a+r", "/etc/trestle/" + file);
        runInside("sh", "-c", "! systemctl restart " + unit);
        assertEquals("failed\n", runInside("systemctl", "show", "--value", "--property", "SubState", unit));
        Files.delete(configuration);
    }

    /** Boots the overlay with systemd, like a prebuilt machine image. Returns false if that is not possible. */
    private boolean boot() throws IOException, InterruptedException {
        Path disk = Files.createDirectory(machine.resolveSibling("disk"));
        mount(disk, "--bind", machine.toString()); // A plain bind mount omits the nested mounts.
        SystemdContainer booted = SystemdContainer.boot(disk, machine.resolveSibling("boot"));
        if (booted == null) {
            return false;
        }
        closing.add(booted);
        inside = new ArrayList<>(booted.wrapper());
        inside.addAll(SystemdMachines.ENVIRONMENT);
        return true;
    }

    /** Runs the command that the package printed, and waits until the node is ready. */
    private Process start() throws IOException {
        return start("trestle", "trestle", "run", "--config", "/etc/trestle/trestle.conf");
    }

    private Process start(String user, String... words) throws IOException {
        List<String> command = new ArrayList<>(inside);
        command.addAll(List.of("runuser", "-u", user, "--"));
        command.addAll(List.of(words));
        File log = machine.resolve("log").toFile();
        Process node = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log)
                .start();
        closing.add(() -> node.destroyForcibly().waitFor());
        Await.untilTrue(Await.TIMEOUT.multipliedBy(3), () -> "the node is ready; its log:\n" + read(log), () -> {
            assertTrue(node.isAlive(), () -> read(log));
            return read(log).contains("READY");
        });
        return node;
    }

    private static String read(File log) {
        try {
            return Files.readString(log.toPath());
        } catch (IOException gone) {
            return gone.toString();
        }
    }

    private static void stop(Process node) throws InterruptedException {
        node.destroy();
        assertTrue(node.waitFor(60, TimeUnit.SECONDS));
        assertEquals(143, node.exitValue(), "the exit status that the unit treats as success");
    }
}
