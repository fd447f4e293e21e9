// Finds the commands that a message of the node suggests, and their forms.
import {fieldOf} from './definitions.js';

/**
 * Extracts the commands from a message. They are in double quotes or follow "type:".
 * @param {string} advice
 */
export const suggestedCommands = (advice) => [...advice.matchAll(/"([^\s"]+ [^"]+|timedatectl)"|(?:^| )type: (.+)$/g)].map((found) => found[1] ?? found[2]);

/**
 * Returns the words of a console command and the address of its prefilled form, or null for any other text.
 * @param {string} text
 * @param {import('./definitions.js').CommandDefinition[]} definitions
 */
export function formOf(text, definitions) {
  const command = text.replace(/^trestle /, '');
  const definition = definitions.filter(({words}) => `${command} `.startsWith(`${words} `)).sort((a, b) => b.words.length - a.words.length)[0];
  if (!definition) return null;
  const fields = new URLSearchParams();
  const values = command.slice(definition.words.length).trim().split(/\s+/);
  definition.arguments.forEach((parameter, i) => {
    if (values[i] && !/^(<|--)/.test(values[i])) fields.set(fieldOf(parameter), values[i]);
  });
  return {words: definition.words, href: `#/do/${definition.words.replaceAll(' ', '/')}${fields.size ? `?${fields}` : ''}`};
}
