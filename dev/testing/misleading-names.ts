/** Names that suggest a purpose, such as a lock, a session, or a mail. Tests give them to ordinary data, and expect the same verdict. */

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

export const tableNames = words(`
  contracts leases locks shedlock job_runs task_executions cron_logs worker_locks scheduler_leases job_attempts
  jobs queues outbox inbox webhook_events webhook_logs request_calls delivery_attempts hook_deliveries access_logs
  sessions assessments sid django_session user_sessions refresh_tokens api_keys verifications
  attempts login_attempts rate_limits limiter throttles rlflx rl bucket token_bucket quota
  audits history journals activities changelog logentry advisory
  delayed_jobs good_jobs oban_jobs river_job que_jobs job_record celery bull
`);

export const columnNames = words(`
  amount attempts tries retries attempts_left retry_count delivery_count error_count hits count
  lease heartbeat worker fence locked_by claimed_at fencing_token last_error processed_by run_at started_at
  owner token version epoch generation error available_at pid message_id reference response url secret name
`);

export const pathNames = words(`
  debits transactions charges payments payouts refunds transfers stripe paypal adyen braintree
  mail smtp messages notifications sms slack send push publish hooks events alerts reminders chat
  login sessions refresh tokens reset
`);
