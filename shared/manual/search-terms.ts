/** Turns text into the terms of the search, so that "Passwords" finds "password". */
import { stemmer } from "stemmer";

/** The words that a question has whatever its subject is. */
const STOP_WORDS = new Set(
  `a an and are as at be by can could did do does for from has have how i if in is it its me my of on or
  our s should so t that the their there this to was we what when where which who why will with would you
  your`.split(/\s+/),
);

export function wordsOf(text: string): string[] {
  return text.match(/[\p{L}\p{N}]+/gu) ?? [];
}

/** @returns undefined for a word that says nothing about the subject */
export function termOf(word: string): string | undefined {
  const lowerCase = word.toLowerCase();
  return STOP_WORDS.has(lowerCase) ? undefined : stemmer(lowerCase);
}

export function termsOf(text: string): string[] {
  return wordsOf(text).flatMap((word) => termOf(word) ?? []);
}
