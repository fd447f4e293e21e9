/** The certificates that a node presents to its clients: where they are used, and their renewal through ACME. */
@NullMarked
package org.trestle.operations.certificates;

import org.jspecify.annotations.NullMarked;
