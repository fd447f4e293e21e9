package org.trestle.base.budget;

import java.util.function.ToLongFunction;

/** A resource that has a node-wide {@link ResourceBudget}. Each is a constant of the class that charges it. */
public final class LimitedResource implements Limit {
    /** The remedy that applies to most resources. */
    public static final String MORE_HEAP =
            "give the nodes a larger heap (-Xmx in TRESTLE_JAVA_OPTS) and restart them one at a time";

    public static final String HOSTILE_PEERS = "block the responsible addresses in a firewall, or " + MORE_HEAP;

    /** What a budget counts. */
    public enum Unit {
        BYTES,
        COUNT
    }

    private final String id;
    private final Unit unit;
    private final String description;
    private final String remedy;
    private final ToLongFunction<HeapPlan> heap;

    private LimitedResource(String id, Unit unit, String description, String remedy, ToLongFunction<HeapPlan> heap) {
        this.id = id;
        this.unit = unit;
        this.description = description;
        this.remedy = remedy;
        this.heap = heap;
    }

    public static LimitedResource bytes(String id, String description, String remedy) {
        return new LimitedResource(id, Unit.BYTES, description, remedy, plan -> 0);
    }

    public static LimitedResource count(String id, String description, String remedy) {
        return new LimitedResource(id, Unit.COUNT, description, remedy, plan -> 0);
    }

    /** Returns this resource with a {@linkplain HeapPlan#share share} of the heap. */
    public LimitedResource withHeap(long smallestMib, int percent) {
        return withHeap(plan -> plan.share(smallestMib, percent));
    }

    public LimitedResource withHeap(ToLongFunction<HeapPlan> size) {
        return new LimitedResource(id, unit, description, remedy, size);
    }

    /** Returns the value of the {@code budget} tag in metrics. The value must not change after it has been published in a release. */
    @Override
    public String id() {
        return id;
    }

    /** Returns the heap that this budget may hold on this node. */
    public long heapBytes() {
        return heapBytes(HeapPlan.OF_THIS_NODE);
    }

    /** Returns the heap that this budget may hold, or 0 if it has no heap of its own. */
    public long heapBytes(HeapPlan plan) {
        return heap.applyAsLong(plan);
    }

    public Unit unit() {
        return unit;
    }

    /** Returns a noun phrase that completes "the budget for ...". */
    public String description() {
        return description;
    }

    /** Returns what an operator should do when the budget is exhausted. Commands are in double quotes. */
    public String remedy() {
        return remedy;
    }

    @Override
    public String toString() {
        return id;
    }
}
