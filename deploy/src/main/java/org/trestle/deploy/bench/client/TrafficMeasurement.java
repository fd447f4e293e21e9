package org.trestle.deploy.bench.client;

import java.util.Locale;

/** The messages that were delivered in a period, with their cost and their delay until the last recipient had them. */
public record TrafficMeasurement(long messages, CpuReading cpu, double medianMillis, double p99Millis) {

    public double microsPerMessage() {
        return (double) cpu.serverMicros() / messages;
    }

    /** Describes the rate and the use of the processors. */
    public String describe() {
        return String.format(Locale.ROOT, "%,.0f messages/s; %s", messages / cpu.seconds(), cpu.describe());
    }
}
