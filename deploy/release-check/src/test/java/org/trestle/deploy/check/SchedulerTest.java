package org.trestle.deploy.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.check.Job.Load;

/** Runs the scheduler on a host with two cores, whose jobs report what the test tells them to. */
final class SchedulerTest implements Host {
    private final List<String> started = new ArrayList<>();
    private final List<String> output = new ArrayList<>();
    private final Map<String, Progress> progress = new HashMap<>();
    private final Map<String, Integer> forks = new HashMap<>();
    private Instant time = Instant.EPOCH;
    private boolean isCoreIdle;
    private boolean isInterrupted;
    private Scheduler scheduler;

    @TempDir
    Path directory;

    @Test
    void aSecondCallRunsOnlyWhatHasNoResult() throws Exception {
        List<Job> jobs = List.of(job("a"), job("b"), job("c"), job("d"));
        call(jobs);
        pass("a");
        assertEquals(List.of("a", "b", "c"), started);

        call(jobs);
        pass("b", "c", "d");
        assertEquals(List.of("b", "c", "d"), started);
        assertTrue(scheduler.isDone());

        call(jobs);
        assertEquals(List.of(), started);
    }

    @Test
    void aFailureIsPrintedAtOnceAndNotRetriedEvenIfItsClassIsInterrupted() throws Exception {
        List<Job> jobs = List.of(job("a"), job("b"));
        call(jobs);
        report("a", new Progress(false, List.of("first: wrong"), List.of()));
        scheduler.step();
        assertEquals(
                List.of("FAILED a: first: wrong\n    log: " + new ResultStore(directory).log(jobs.get(0))), output);

        call(jobs);
        assertEquals(List.of("b"), started);
    }

    @Test
    void aFailureDoesNotStopTheOtherJobs() throws Exception {
        call(List.of(job("a"), job("b"), job("c")));
        fail("a");
        assertFalse(scheduler.isDone());
        pass("b", "c");
        assertEquals(List.of("a", "b", "c"), started);
        assertTrue(scheduler.isDone());
    }

    @Test
    void aJobThatTheInterruptionKillsHasNotFailed() throws Exception {
        call(List.of(job("a")));
        isInterrupted = true;
        fail("a");

        call(List.of(job("a")));
        assertEquals(List.of("a"), started);
    }

    @Test
    void changedInputsRunAgainWithTheEarlierFailuresFirst() throws Exception {
        List<Job> original = List.of(job("a"), job("b"), job("c"));
        call(original);
        pass("a", "b");
        fail("c");

        call(List.of(job("a"), job("b", "ci", Load.PROCESS, "changed"), job("c", "ci", Load.PROCESS, "changed")));
        assertEquals(List.of("c", "b"), started);
        pass("c", "b");

        call(original);
        assertEquals(List.of(), started, "the failure still applies to its own inputs");
    }

    @Test
    void theLastStageBeginsWithWhatHasNotRunForLongest() throws Exception {
        call(List.of(rest("recent", "1"), rest("old", "1")));
        pass("old", "recent");

        call(List.of(rest("recent", "2"), rest("old", "2"), rest("never", "2")));
        pass("never");
        assertEquals(List.of("never", "old", "recent"), started);
    }

    @Test
    void aClusterSharesTheHostWithALaterProcessButNotWithAnotherCluster() throws Exception {
        call(List.of(job("one", Load.CLUSTER), job("two", Load.CLUSTER), job("unit")));
        pass("unit");
        assertEquals(List.of("one", "unit"), started);
        pass("one");
        assertEquals(List.of("one", "unit", "two"), started);
    }

    @Test
    void aClusterOvertakesProcessesButNotAJobThatWaitsToRunAlone() throws Exception {
        call(List.of(
                job("a"), job("b"), job("browser", Load.ALONE), job("one", Load.CLUSTER), job("two", Load.CLUSTER)));
        assertEquals(List.of("one", "a"), started);
        pass("a", "one", "b", "browser");
        assertEquals(List.of("one", "a", "b", "browser", "two"), started);
    }

    @Test
    void clustersOfTheLastStageOverlapOnDifferentPorts() throws Exception {
        call(List.of(job("one", Plan.REST, Load.CLUSTER, "1"), job("two", Plan.REST, Load.CLUSTER, "1")));
        assertEquals(Map.of("one", 1, "two", 2), forks);
    }

    @Test
    void nothingRunsBesideAJobThatMustRunAlone() throws Exception {
        isCoreIdle = true;
        call(List.of(job("before"), job("browser", Load.ALONE), job("after")));
        assertEquals(List.of("before"), started);
        pass("before");
        assertEquals(List.of("before", "browser"), started);
        pass("browser");
        assertEquals(List.of("before", "browser", "after"), started);
    }

    @Test
    void anIdleCoreAdmitsOneMoreProcessAndNoMore() throws Exception {
        call(List.of(job("a"), job("b"), job("c"), job("d")));
        assertEquals(List.of("a", "b"), started);
        isCoreIdle = true;
        scheduler.step();
        scheduler.step();
        assertEquals(List.of("a", "b", "c"), started);
    }

    /** Starts a new check, as if the previous one had been killed. */
    private void call(List<Job> jobs) throws Exception {
        started.clear();
        progress.clear();
        isInterrupted = false;
        scheduler = new Scheduler(this, new ResultStore(directory), "commit", output::add);
        scheduler.add(jobs);
        scheduler.step();
    }

    private void pass(String... names) throws Exception {
        for (String name : names) {
            report(name, new Progress(true, List.of(), List.of()));
        }
    }

    private void fail(String name) throws Exception {
        report(name, new Progress(true, List.of("wrong"), List.of()));
    }

    private void report(String name, Progress reported) throws Exception {
        assertTrue(started.contains(name), name + " has not started");
        time = time.plusSeconds(1);
        progress.put(name, reported);
        scheduler.step();
    }

    private static Job job(String name) {
        return job(name, Load.PROCESS);
    }

    private static Job job(String name, Load load) {
        return job(name, "ci", load, "original");
    }

    private static Job rest(String name, String inputs) {
        return job(name, Plan.REST, Load.PROCESS, inputs);
    }

    private static Job job(String name, String stage, Load load, String inputs) {
        return new Job(name, stage, load, inputs, ".", List.of(), List.of());
    }

    @Override
    public int cores() {
        return 2;
    }

    @Override
    public Instant now() {
        return time;
    }

    @Override
    public boolean hasIdleCore() {
        return isCoreIdle;
    }

    @Override
    public boolean confirmsInterruption() {
        return isInterrupted;
    }

    @Override
    public Execution start(Job job, int fork, Path log) {
        started.add(job.name());
        forks.put(job.name(), fork);
        return () -> progress.getOrDefault(job.name(), new Progress(false, List.of(), List.of()));
    }
}
