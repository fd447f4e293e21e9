/** Resolves the addresses and interface names that operators give, and checks that ports are free. */
@NullMarked
package org.trestle.runtime.ports;

import org.jspecify.annotations.NullMarked;
