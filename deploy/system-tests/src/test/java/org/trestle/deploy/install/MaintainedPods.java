package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.trestle.deploy.kubernetes.ChartInstallation;
import org.trestle.deploy.kubernetes.Kubernetes;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** The pods of the chart. The operator works in the highest one, which a rollout stops first. A failed pod finds no host. */
final class MaintainedPods implements MaintainedCluster {
    private final ChartInstallation chart;
    private final Kubernetes kubernetes;
    private final Path scratch;
    private final TestResources closing;
    private int changes;

    MaintainedPods(Path scratch, TestResources closing) throws IOException {
        this.scratch = scratch;
        this.closing = closing;
        chart = new ChartInstallation(scratch, closing);
        kubernetes = chart.kubernetes();
    }

    @Override
    public String run(String command) {
        return kubernetes.run("kubectl", "exec", "calls-2", "--", "sh", "-c", command);
    }

    @Override
    public String address() {
        return kubernetes.kubectl("get pod calls-2 -o jsonpath={.status.podIP}");
    }

    @Override
    public List<String> asClient(String... command) {
        return kubernetes.inside(command);
    }

    @Override
    public void failThirdNode() {
        chart.losePod("calls-0");
    }

    @Override
    public Outcome apply(Change change) throws IOException {
        assertEquals(Change.CHART_UPGRADE, change);
        String pod = chart.uid("calls-2");
        Path log = scratch.resolve("calls-2.log");
        Process follower = new ProcessBuilder(kubernetes.inside("kubectl", "logs", "--follow", "--tail=0", "calls-2"))
                .redirectOutput(log.toFile())
                .start();
        closing.add(follower::destroyForcibly);

        Shell.Result upgrade = chart.tryHelm("podAnnotations.change=number" + ++changes);

        if (upgrade.exit() != 0) {
            assertTrue(upgrade.text().contains("the cluster would lose its quorum"), upgrade.text());
            assertEquals(pod, chart.uid("calls-2"));
            follower.destroy();
            return Outcome.REFUSED;
        }
        assertTrue(upgrade.text().contains("one minute for its relayed calls, and then ends them"), upgrade.text());
        chart.awaitMembers(3);
        assertNotEquals(pod, chart.uid("calls-2"));
        return Kubernetes.read(log).contains("ends 1 relayed call") ? Outcome.ENDS_THE_CALL : Outcome.APPLIED;
    }

    @Override
    public void survivesAFurtherFailure(boolean maySpareANode) {
        if (maySpareANode) {
            chart.losePod("calls-1");
            awaitStatus("2 of 3 up");
        }
        run("xmpp callbridge add written" + changes);
    }

    @Override
    public void repair() {
        kubernetes.kubectl("uncordon host1");
        chart.awaitMembers(3);
    }
}
