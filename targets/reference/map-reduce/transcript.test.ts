import { testTranscripts } from '../../shared/machines/testing/transcripts.ts';
import { rewrite } from './testing/transcript.ts';

testTranscripts(new URL('./transcripts/', import.meta.url), rewrite);
