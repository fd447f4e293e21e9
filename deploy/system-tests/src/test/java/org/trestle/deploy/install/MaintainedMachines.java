package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.install.AnsibleExample.DOMAIN;
import static org.trestle.deploy.install.SystemdMachines.ALL;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.upgrade.ReleasedBuild;

/**
 * Machines that the playbook has deployed. The first two have a connector that starts its call bridge on demand. The operator
 * works on the standby's machine, and the further failure hits the other one, so the next pair begins with new processes.
 */
final class MaintainedMachines implements MaintainedCluster {
    private static final String CONNECTOR_FILE = "/var/lib/trestle/connector.conf";
    private static final String PROGRAM = """
            trestle.connector.program {
              controlled = ["cb1.example.com"]
              promote = [sh, -c, "python3 /answering_bridge.py cb1.example.com /bridge-secret & echo $! >/tmp/bridge"]
              demote = [sh, -c, "[ ! -e /tmp/bridge ] || kill $(cat /tmp/bridge); rm -f /tmp/bridge"]
            }""";

    private final Path scratch;
    private final Namespaces network;
    private final SystemdMachines machines;
    private final AnsibleExample example;
    private final Path debian = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
    private int active = 1;
    private int standby = 2;
    private int changes;
    private boolean isThirdNodeDown;

    MaintainedMachines(Path scratch, TestResources closing) throws IOException, InterruptedException {
        Programs.need("ansible-playbook", "ip", "systemd-nspawn");
        this.scratch = scratch;
        network = closing.add(Namespaces.open());
        machines = closing.add(new SystemdMachines(network, scratch));
        machines.bootAll();
        for (int node : ALL) {
            // PackageIT tests the preparation, for which each upgrade would wait.
            on(
                    node,
                    "systemctl mask trestle-prepare && mkdir /etc/systemd/system/trestle.service.d && printf '[Service]\\nEnvironment=\"TRESTLE_JAVA_OPTS="
                            + NodeProcess.CHEAP_JAVA + "\"' >/etc/systemd/system/trestle.service.d/java.conf");
        }
        example = new AnsibleExample(scratch.resolve("ansible"), network, machines);
        example.run(debian);
        run("echo " + PASSWORD + " | xmpp user add alice@" + DOMAIN + " --password-file -");
        for (int node : List.of(active, standby)) {
            machines.copy(node, Path.of("system-tests/src/test/python/answering_bridge.py"));
            on(
                    node,
                    "echo " + example.secret("cb1") + " >/bridge-secret && trestle connector init cb1 && cat >>"
                            + CONNECTOR_FILE + " <<'END'\n" + PROGRAM
                            + "\nEND\nsystemctl enable --now trestle-connector");
            awaitBridgeOn(active);
        }
        awaitStandby();
    }

    private String on(int node, String command) {
        try {
            return machines.run(node, command);
        } catch (IOException | InterruptedException failure) {
            throw new AssertionError(failure);
        }
    }

    @Override
    public String run(String command) {
        return on(standby, command);
    }

    @Override
    public String address() {
        return network.address(standby);
    }

    @Override
    public List<String> asClient(String... command) {
        return List.of(command);
    }

    @Override
    public void failThirdNode() {
        kill(3, "trestle");
        isThirdNodeDown = true;
    }

    private void kill(int node, String units) {
        on(node, "systemctl kill --signal=KILL " + units + "; systemctl stop " + units);
    }

    @Override
    public Outcome apply(Change change) throws Exception {
        changes++;
        return switch (change) {
            case JAVA_UPDATE -> updateJava();
            case RELOAD -> reload();
            case REGENERATED_FILE -> regenerateFile();
            case NEW_SECRET -> changeSecret();
            case NEW_CERTIFICATE -> changeCertificate();
            case PACKAGE_UPGRADE, PLAYBOOK_UPGRADE -> upgrade(change);
            case CHART_UPGRADE -> throw new IllegalArgumentException("machines have no chart");
        };
    }

    private Outcome updateJava() {
        assertFalse(run("journalctl _SYSTEMD_INVOCATION_ID=" + nodeProcess()).contains("restart pending: Java"));
        assertContains("until you restart them", run(SystemdMachines.UPDATE_JAVA));
        await("trestle doctor", "a restart of this node is pending: Java");
        await("systemctl show --property=StatusText trestle-connector", "restart pending: Java");
        return Outcome.PENDING;
    }

    private Outcome reload() {
        run("echo 'trestle.alarms.per-hour = " + (100 + changes)
                + "' >>/etc/trestle/trestle.conf && systemctl reload trestle trestle-connector");
        await("journalctl _SYSTEMD_INVOCATION_ID=" + nodeProcess(), "trestle.alarms.per-hour");
        await("trestle doctor", "a restart of node" + standby + " is pending");
        return Outcome.PENDING;
    }

    /** The standby restarts, so that it depends on the new file alone. */
    private Outcome regenerateFile() {
        assertContains(
                PROGRAM,
                run("trestle connector init cb1 && systemctl restart trestle-connector && cat " + CONNECTOR_FILE));
        return Outcome.APPLIED;
    }

    private Outcome changeSecret() throws IOException {
        example.replace(
                "secrets/cb1", example.secret("cb1"), UUID.randomUUID().toString()); // for the playbook's next run
        String write = "echo " + example.secret("cb1") + " >/bridge-secret";
        run(write + " && xmpp callbridge set-secret cb1 --secret-file /bridge-secret");
        // Either instance may become active with the new secret, so the standby gets it last.
        for (int node : List.of(active, standby)) {
            on(node, write + " && trestle connector init cb1 && systemctl reload trestle-connector");
            awaitBridgeOn(active);
        }
        return Outcome.APPLIED;
    }

    private Outcome changeCertificate() {
        String name = "renewed" + changes;
        run("trestle pki selfsigned " + name + " CN:" + DOMAIN + " O:" + name + " && xmpp certs " + name + ".key "
                + name + ".crt");
        await("openssl s_client -connect " + address() + ":8443 </dev/null | grep ^subject", name);
        return Outcome.APPLIED;
    }

    private Outcome upgrade(Change change) throws IOException, InterruptedException {
        String version = "99.0." + changes;
        Path next = NextRelease.of(debian, version, scratch);
        String process = nodeProcess();
        String output;
        if (change == Change.PACKAGE_UPGRADE) {
            machines.copy(standby, next);
            output = run("dpkg -i --force-confold " + next.getFileName());
        } else if (isThirdNodeDown) {
            output = example.runExpecting(AnsibleExample.TASK_FAILED, next, "--limit=!node3");
        } else {
            output = example.runExpecting(0, next, "--extra-vars=trestle_drain=5s");
        }
        if (output.contains("did not get the restart slot")) {
            assertEquals(process, nodeProcess());
            return Outcome.REFUSED;
        }
        assertNotEquals(process, nodeProcess(), output);
        assertTrue(run("xmpp cluster status")
                .matches("(?s).*Version of [^\n]*node" + standby + "[^\n]*: " + version + " .*"));
        assertFalse(output.contains("The drain continues"), output);
        return output.contains("The restart has ended 1 relayed call") ? Outcome.ENDS_THE_CALL : Outcome.APPLIED;
    }

    private String nodeProcess() {
        return run("systemctl show --value --property=InvocationID trestle").strip();
    }

    @Override
    public void survivesAFurtherFailure(boolean maySpareANode) {
        awaitBridgeOn(active);
        awaitStandby();
        kill(active, maySpareANode ? "trestle trestle-connector" : "trestle-connector");
        awaitBridgeOn(standby);
        run("xmpp callbridge add written" + changes);
    }

    @Override
    public void repair() {
        if (isThirdNodeDown) {
            on(3, "systemctl start trestle");
            isThirdNodeDown = false;
            awaitStatus("3 of 3 up");
            kill(active, "trestle");
        }
        on(active, "systemctl start trestle trestle-connector");
        int former = active;
        active = standby;
        standby = former;
    }

    private void awaitStandby() {
        await("xmpp callbridge status cb1 | grep 'Instance.*node" + standby + "'", "standby");
    }

    /** Waits until a user who logs in gets an answer from the call bridge on this machine. */
    private void awaitBridgeOn(int node) {
        Await.untilTrue(
                Await.TIMEOUT.multipliedBy(2),
                () -> "the bridge on node" + node + " answers: " + askBridge()
                        + on(node, "journalctl --unit trestle-connector --lines 30"),
                () -> askBridge().contains(">node" + node + "<"));
    }

    private String askBridge() {
        try (RawClient client = new RawClient(
                new DirectTls("xmpp-client").createSocket(), "0.0.0.0", new InetSocketAddress(address(), 5222))) {
            client.login(DOMAIN, "alice", PASSWORD);
            client.write("<iq type='get' id='host' to='cb1." + DOMAIN + "'><host xmlns='urn:example:host'/></iq>");
            return client.await("(?s)<iq [^>]*id=.host.*</iq>");
        } catch (IOException failure) {
            return failure.toString();
        }
    }

    private static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }
}
