/**
 * The benchmark framework. It runs workloads on servers in interleaved rounds and reports the medians as a table and a
 * chart. The workloads are in the subpackages; this package is protocol independent and imports no other project code.
 */
@NullMarked
package org.trestle.deploy.bench;

import org.jspecify.annotations.NullMarked;
