import { expect, test } from 'vitest';
import { settingsFieldsIn } from './pydantic-settings.ts';

const sourceOf = (base, config) => `
class Database(${base}):
    port: int = 5432

class Settings(BaseSettings):
    database: Database = Field(default_factory=Database)
    log_level: str = "INFO"
    model_config = SettingsConfigDict(${config})
`;

test.each([
  ['BaseModel', 'env_nested_delimiter="__"', ['DATABASE__PORT', 'LOG_LEVEL']],
  ['BaseModel', 'env_prefix="shop_"', ['SHOP_LOG_LEVEL']],
  ['BaseSettings', '', ['PORT', 'LOG_LEVEL']],
])('a nested %s with %j has the variables %j', (base, config, names) => {
  expect(settingsFieldsIn(sourceOf(base, config))).toEqual(names);
});
