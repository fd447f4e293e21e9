/**
 * The replicated log, built directly on Atomix Raft. It determines how entries are ordered, stored and acknowledged,
 * and guards against Atomix's known defects. This is the only package that uses Atomix. Imports {@code api},
 * {@code log}, {@code time} and {@code transport}.
 */
@NullMarked
package org.trestle.cluster.raft;

import org.jspecify.annotations.NullMarked;
